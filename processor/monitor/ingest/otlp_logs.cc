#include "processor/monitor/ingest/otlp_logs.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/hex.h"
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

/// How many more bytes a record may have.
class Room {
 public:
  explicit Room(size_t bytes) : left_(bytes) {}
  Status check(size_t bytes) const { return bytes <= left_ ? Status() : log_record_too_large(); }
  Status take(size_t bytes) {
    TRY(check(bytes));
    left_ -= bytes;
    return {};
  }

 private:
  size_t left_;
};

/// Writes an AnyValue. Bytes become Base64, and the numbers that JSON lacks become texts.
Status write_value(JsonWriter& out, proto::Reader in, const Room& room, int depth = 0) {
  TRY(room.check(out.text().size()));
  if (depth > kLogValueDepthMax) {
    return Error(ErrorCode::malformed, "otlp",
                 fmt::format("a value is in more than {} lists or maps; flatten it", kLogValueDepthMax));
  }
  while (in.next()) {
    switch (in.tag_and_type()) {
      case proto::bytes(1):
      case proto::bytes(7): {
        const bool is_binary = in.tag() == 7;
        const std::string_view text = proto::text(in);
        TRY(room.check(text.size()));
        is_binary ? out.value(base64_of(text)) : out.value(text);
        return {};
      }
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
          TRY(write_value(out, list.get_message(), room, depth + 1));
        out.end_array();
        return {};
      case proto::bytes(6):
        out.begin_object();
        for (proto::Reader map = in.get_message(); proto::next(map, 1);) {
          const auto [key, value] = proto::key_and_value(map.get_message());
          TRY(room.check(key.size()));
          TRY(write_value(out.key(key), value, room, depth + 1));
        }
        out.end_object();
        return {};
      default:
        in.skip();
    }
  }
  out.null();
  return {};
}

Result<std::string> json_of(proto::Reader value, Room& room) {
  JsonWriter out;
  TRY(write_value(out, value, room));
  TRY(room.take(out.text().size()));
  return out.take();
}

struct Attribute {
  std::string_view name;
  std::string json;
};
using Attributes = std::vector<Attribute>;

/// The KeyValues in this field of a message.
Result<Attributes> attributes_of(proto::Reader in, uint32_t field, Room& room) {
  Attributes out;
  while (proto::next(in, field)) {
    if (out.size() == kAttributesMax) {
      return Error(ErrorCode::malformed, "otlp",
                   fmt::format("there are more than {} attributes; send fewer", kAttributesMax));
    }
    const auto [name, value] = proto::key_and_value(in.get_message());
    TRY(room.take(name.size()));
    TRY_ASSIGN(std::string json, json_of(value, room));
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
  Room room;              // what they leave to a record
  std::string service{};  // in JSON; empty if the resource names none
  Attributes resource{};
  std::string_view scope_name{};
  Attributes scope{};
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
  return id.find_first_not_of('\0') == std::string_view::npos ? "" : hex_text(id);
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
  Room room = origin.room;
  TRY(room.take(record.severity_text.size() + record.event.size() + record.trace_id.size() + record.span_id.size()));
  // A map gives fields. Any other body gives a text, so that `message` has one type in all records.
  Room room_of_body = room;
  TRY_ASSIGN(const std::string body, json_of(record.body, room_of_body));
  TRY_ASSIGN(const Attributes fields, attributes_of(part_of(record.body, 6), 1, room));
  TRY_ASSIGN(const Attributes attributes, attributes_of(in, 6, room));

  const uint64_t time_ns = record.time_ns != 0 ? record.time_ns : record.observed_ns;
  const std::string named_level = ascii_lower(record.severity_text);
  const bool has_number = record.severity >= 1 && record.severity <= kLogLevels.size() * kSeveritiesPerLevel;
  const std::string_view level = has_number ? kLogLevels[(record.severity - 1) / kSeveritiesPerLevel] : named_level;

  FlatObject out;
  out.add_text("time", rfc3339(time_ns != 0 ? static_cast<int64_t>(time_ns / 1'000'000) : now));
  out.add_text("level", level);
  if (!origin.service.empty()) out.add_json("service", origin.service);
  if (body.starts_with('"'))
    out.add_json("message", body);
  else if (body != "null" && !body.starts_with('{'))
    out.add_text("message", body);
  if (named_level != level) out.add_text("severity_text", record.severity_text);
  out.add_text("event", record.event);
  out.add_text("trace_id", id_text(record.trace_id));
  out.add_text("span_id", id_text(record.span_id));
  out.add_text("scope", origin.scope_name);
  out.add_all("body", fields);
  out.add_all("attributes", attributes);
  out.add_all("scope", origin.scope);
  out.add_all("resource", origin.resource);
  return out.take();
}

Status read_resource(proto::Reader in, Origin& out) {
  TRY_ASSIGN(out.resource, attributes_of(part_of(in, 1), 1, out.room));
  if (const auto named = std::ranges::find(out.resource, "service.name", &Attribute::name);
      named != out.resource.end()) {
    out.service = std::move(named->json);
    out.resource.erase(named);
  }
  return {};
}

Status read_scope(proto::Reader in, Origin& out) {
  const proto::Reader scope = part_of(in, 1);
  out.scope_name = text_of(scope, 1);
  TRY(out.room.take(out.scope_name.size()));
  TRY_ASSIGN(out.scope, attributes_of(scope, 3, out.room));
  return {};
}

/// A fault in a resource or a scope costs only their records.
class RequestReader {
 public:
  RequestReader(WallMillis now, size_t record_bytes_max, const TakeLogRecord& take)
      : now_(now), room_(record_bytes_max), take_(take) {}

  /// Reads each message in this field. The unreadable rest of one counts as a refused record.
  template <class Read>
  Status each(proto::Reader in, uint32_t field, const char* what, const Read& read) {
    while (proto::next(in, field)) {
      const Status done = proto::read(in.get_message(), what, read);
      TRY(done.code() == ErrorCode::malformed ? take_(done.error()) : done);
    }
    return {};
  }

  Status read_resource_logs(proto::Reader in) {
    Origin origin{room_};
    const Status of_resource = proto::read(in, "a resource", [&](auto at) { return read_resource(at, origin); });
    const Room room = origin.room;
    return each(in, 2, "a scope", [&](proto::Reader scope_logs) {
      origin.room = room;
      const auto read = [&](auto at) { return read_scope(at, origin); };
      const Status common = of_resource ? proto::read(scope_logs, "a scope", read) : of_resource;
      return each(scope_logs, 2, "a record", [&](proto::Reader record) {
        return take_(common ? flat_record(record, origin, now_) : common.error());
      });
    });
  }

 private:
  const WallMillis now_;
  const Room room_;
  const TakeLogRecord& take_;
};

}  // namespace otlp_logs
}  // namespace

Error log_record_too_large() {
  return Error(ErrorCode::invalid_record, "logs",
               "a record exceeds the topic's max.message.bytes; shorten it, or raise that setting");
}

Status read_otlp_logs(std::string_view request, WallMillis now, size_t record_bytes_max, const TakeLogRecord& take) {
  otlp_logs::RequestReader reader(now, record_bytes_max, take);
  return proto::read_request(request, [&](proto::Reader in) {
    return reader.each(in, 1, "a resource", [&](proto::Reader one) { return reader.read_resource_logs(one); });
  });
}

}  // namespace weir::processor
