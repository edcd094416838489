#include "processor/monitor/ingest/otlp_logs.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/json_text.h"
#include "base/text/json_writer.h"
#include "base/text/time_text.h"
#include "processor/monitor/ingest/protobuf_fields.h"

// Field numbers: opentelemetry-proto, logs/v1/logs.proto and common/v1/common.proto.
namespace weir::processor {
namespace {
namespace otlp_logs {

/// A record, a scope or a resource may have this many attributes, and a body as many fields.
constexpr size_t kAttributesMax = 10'000;

/// Writes an AnyValue. Bytes become Base64, and the numbers that JSON lacks become texts.
Status write_value(JsonWriter& out, proto::Reader in, int depth = 0) {
  if (depth > kLogValueDepthMax) {
    return Error(ErrorCode::malformed, "otlp",
                 fmt::format("a value is in more than {} lists or maps; flatten it", kLogValueDepthMax));
  }
  while (in.next()) {
    switch (in.tag_and_type()) {
      case proto::bytes(1):
        out.value(proto::text(in));
        return {};
      case proto::varint(2):
        out.value(in.get_uint64() != 0);
        return {};
      case proto::varint(3):
        out.value(in.get_int64());
        return {};
      case proto::fixed(4):
        if (const double number = in.get_double(); std::isfinite(number))
          out.value(number);
        else
          out.value(std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity");
        return {};
      case proto::bytes(5):
        out.begin_array();
        for (proto::Reader list = in.get_message(); proto::next(list, 1);)
          TRY(write_value(out, list.get_message(), depth + 1));
        out.end_array();
        return {};
      case proto::bytes(6):
        out.begin_object();
        for (proto::Reader map = in.get_message(); proto::next(map, 1);) {
          const auto [key, value] = proto::key_and_value(map.get_message());
          TRY(write_value(out.key(key), value, depth + 1));
        }
        out.end_object();
        return {};
      case proto::bytes(7):
        out.value(base64_of(proto::text(in)));
        return {};
      default:
        in.skip();
    }
  }
  out.null();
  return {};
}

Result<std::string> json_of(proto::Reader value) {
  JsonWriter out;
  TRY(write_value(out, value));
  return out.take();
}

struct Attribute {
  std::string_view name;
  std::string json;
};
using Attributes = std::vector<Attribute>;

/// The KeyValues in this field of a message.
Result<Attributes> attributes_of(proto::Reader in, uint32_t field) {
  Attributes out;
  while (proto::next(in, field)) {
    if (out.size() == kAttributesMax) {
      return Error(ErrorCode::malformed, "otlp",
                   fmt::format("there are more than {} attributes; send fewer", kAttributesMax));
    }
    const auto [name, value] = proto::key_and_value(in.get_message());
    TRY_ASSIGN(std::string json, json_of(value));
    out.push_back({name, std::move(json)});
  }
  return out;
}

/// The message in this field; an empty one if there is none.
proto::Reader part_of(proto::Reader in, uint32_t field) {
  return proto::next(in, field) ? in.get_message() : proto::Reader();
}

std::string_view text_of(proto::Reader in, uint32_t field) { return proto::next(in, field) ? proto::text(in) : ""; }

/// What the records of a scope have in common. It is read once, however many they are.
struct Origin {
  std::string service;  // in JSON; empty if the resource names none
  Attributes resource;
  std::string_view scope_name;
  Attributes scope;
};

struct Record {
  uint64_t time_ns = 0, observed_ns = 0, severity = 0;
  std::string_view severity_text, trace_id, span_id, event;
  proto::Reader body;
};

Record read_record(proto::Reader in) {
  Record out;
  while (in.next()) {
    switch (in.tag_and_type()) {
      case proto::fixed(1):
        out.time_ns = in.get_fixed64();
        break;
      case proto::varint(2):
        out.severity = in.get_uint64();
        break;
      case proto::bytes(3):
        out.severity_text = proto::text(in);
        break;
      case proto::bytes(5):
        out.body = in.get_message();
        break;
      case proto::bytes(9):
        out.trace_id = proto::text(in);
        break;
      case proto::bytes(10):
        out.span_id = proto::text(in);
        break;
      case proto::fixed(11):
        out.observed_ns = in.get_fixed64();
        break;
      case proto::bytes(12):
        out.event = proto::text(in);
        break;
      default:
        in.skip();
    }
  }
  return out;
}

/// An id of zeros means that there is none.
std::string id_text(std::string_view id) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  if (id.find_first_not_of('\0') == std::string_view::npos) return out;
  for (const uint8_t byte : as_bytes(id)) out.append({kDigits[byte >> 4], kDigits[byte & 15]});
  return out;
}

/// A JSON object whose fields come from several places. One whose name is taken gets that of its place in front.
class FlatObject {
 public:
  FlatObject() { out_.begin_object(); }

  void add_json(std::string_view name, std::string_view json) {
    names_.insert(name);
    out_.key(name).raw(json);
  }
  /// An empty text is left out.
  void add_text(std::string_view name, std::string_view text) {
    if (!text.empty()) add_json(name, json_text(text));
  }
  void add_all(std::string_view place, const Attributes& attributes) {
    for (const auto& [name, json] : attributes) {
      if (names_.insert(name).second)
        out_.key(name).raw(json);
      else
        out_.key(fmt::format("{}.{}", place, name)).raw(json);
    }
  }
  std::string take() { return out_.end_object().take(); }

 private:
  JsonWriter out_;
  std::set<std::string_view> names_;
};

Result<std::string> flat_record(proto::Reader in, const Origin& origin, WallMillis now) {
  const Record record = read_record(in);
  const uint64_t time_ns = record.time_ns != 0 ? record.time_ns : record.observed_ns;
  const std::string named_level = ascii_lower(record.severity_text);
  const bool has_number = record.severity >= 1 && record.severity <= kLogLevels.size() * kSeveritiesPerLevel;
  const std::string_view level = has_number ? kLogLevels[(record.severity - 1) / kSeveritiesPerLevel] : named_level;

  FlatObject out;
  out.add_text("time", rfc3339(time_ns != 0 ? static_cast<int64_t>(time_ns / 1'000'000) : now));
  out.add_text("level", level);
  if (!origin.service.empty()) out.add_json("service", origin.service);
  // A map gives fields. Any other body gives a text, so that `message` has one type in all records.
  TRY_ASSIGN(const std::string body, json_of(record.body));
  if (body.starts_with('"'))
    out.add_json("message", body);
  else if (body != "null" && !body.starts_with('{'))
    out.add_text("message", body);
  if (named_level != level) out.add_text("severity_text", record.severity_text);
  out.add_text("event", record.event);
  out.add_text("trace_id", id_text(record.trace_id));
  out.add_text("span_id", id_text(record.span_id));
  out.add_text("scope", origin.scope_name);

  TRY_ASSIGN(const Attributes fields, attributes_of(part_of(record.body, 6), 1));
  TRY_ASSIGN(const Attributes attributes, attributes_of(in, 6));
  out.add_all("body", fields);
  out.add_all("attributes", attributes);
  out.add_all("scope", origin.scope);
  out.add_all("resource", origin.resource);
  return out.take();
}

Status read_resource_logs(proto::Reader in, WallMillis now, const TakeLogRecord& take) {
  Origin origin;
  TRY_ASSIGN(origin.resource, attributes_of(part_of(in, 1), 1));
  if (const auto named = std::ranges::find(origin.resource, "service.name", &Attribute::name);
      named != origin.resource.end()) {
    origin.service = std::move(named->json);
    origin.resource.erase(named);
  }
  while (proto::next(in, 2)) {
    proto::Reader scope_logs = in.get_message();
    const proto::Reader scope = part_of(scope_logs, 1);
    origin.scope_name = text_of(scope, 1);
    TRY_ASSIGN(origin.scope, attributes_of(scope, 3));
    while (proto::next(scope_logs, 2)) TRY(take(flat_record(scope_logs.get_message(), origin, now)));
  }
  return {};
}

}  // namespace otlp_logs
}  // namespace

Status read_otlp_logs(std::string_view request, WallMillis now, const TakeLogRecord& take) {
  return proto::read(request, "otlp", [&](proto::Reader in) -> Status {
    while (proto::next(in, 1)) TRY(otlp_logs::read_resource_logs(in.get_message(), now, take));
    return {};
  });
}

}  // namespace weir::processor
