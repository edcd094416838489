#include "tools/admin/manage/records/record_decoder.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/auth/rights.h"
#include "base/cluster/own_topics.h"
#include "base/util/clock.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {
namespace {

constexpr auto kFailuresAreKept = std::chrono::seconds(30);

void remember_id(std::set<schema::SchemaId>& ids, schema::SchemaId id) {
  if (ids.size() >= 10'000) ids.clear();
  ids.insert(id);
}

/// Registries count from 1 or from 100,001.
bool is_usual_id(schema::SchemaId id) { return id > 0 && id < 1 << 24; }

}  // namespace

wire::RecordView DecodedRecord::shown(wire::RecordView record) const {
  if (key && key->error.empty()) record.key = as_bytes(key->text);
  if (value && value->error.empty()) record.value = as_bytes(value->text);
  return record;
}

bool has_clear_prefix(std::string_view bytes) {
  return is_usual_id(schema::id_in_prefix(bytes).value_or(0)) && bytes.size() != sizeof(int64_t);
}

RecordDecoder::RecordDecoder(schema::RegistryClient& registry, std::string topic, Form key, Form value)
    : registry_(registry), topic_(std::move(topic)), key_{"key", key}, value_{"value", value} {
  // The records of internal topics begin with a version, which looks like a prefix.
  for (Part* part : {&key_, &value_})
    if (part->form == Form::automatic && is_unlisted_topic(topic_)) part->form = Form::raw;
}

void RecordDecoder::note_problem(std::string_view text) {
  if (problem_.empty()) problem_ = text;
}

Decoded RecordDecoder::failure(std::optional<schema::SchemaId> id, std::string why) {
  note_problem(why);
  return {.schema_id = id, .error = std::move(why)};
}

std::optional<Decoded> RecordDecoder::decode(Part& part, const std::optional<ConstBytes>& given) {
  if (!given || part.form == Form::raw) return std::nullopt;
  const std::string_view bytes = as_string(*given);
  const auto id = schema::id_in_prefix(bytes);
  if (part.form == Form::schema)
    return id ? by_schema(part, *id, bytes)
              : failure({}, fmt::format("a {} does not begin with a schema's id", part.name));
  Form form = part.form;
  if (form == Form::automatic) {
    if (auto decoded = id > 0 ? by_schema(part, *id, bytes) : std::nullopt) return decoded;
    form = likely_form(bytes, &part == &key_);
    if (form == Form::raw) return std::nullopt;
  }
  if (auto text = form_text(form, bytes)) return Decoded{name_of_form(form), std::move(*text)};
  return failure(
      {}, fmt::format("a {} of {} bytes cannot have the format {}", part.name, bytes.size(), name_of_form(form)));
}

std::optional<Decoded> RecordDecoder::by_schema(Part& part, schema::SchemaId id, std::string_view bytes) {
  if (has_clear_prefix(bytes) && likely_form(bytes, &part == &key_) != Form::uuid) remember_id(part.in_use, id);
  const bool clear = part.form == Form::schema || part.in_use.contains(id);
  const auto found = schema_with(id, clear ? part.clear_misses : part.other_misses);
  if (!found) {
    if (!clear && (found.code() == ErrorCode::not_found || !is_usual_id(id))) return std::nullopt;
    return failure(id, found.error().detail);
  }
  auto json = (*found)->to_json(bytes.substr(schema::kPrefixBytes));
  if (!clear && bytes.size() == sizeof(int64_t) && !has_subject(part)) {
    if (json && problem_.empty())
      problem_ = fmt::format("a {0} was read as a long, but also fits schema {1}; choose the {0} format", part.name,
                             id);
    return std::nullopt;
  }
  if (!json) return failure(id, fmt::format("a {} does not fit schema {}: {}", part.name, id, json.error().detail));
  const schema::Kind kind = (*found)->kind();
  return Decoded{kind == schema::Kind::avro   ? "avro"
                 : kind == schema::Kind::json ? "json"
                                              : "protobuf",
                 std::move(*json), id};
}

Result<schema::SchemaPtr> RecordDecoder::schema_with(schema::SchemaId id, Misses& misses) {
  if (!found_.contains(id)) {
    if (mono_clock() >= ask_again_) {
      for (Part* part : {&key_, &value_}) *part = {part->name, part->form, std::move(part->in_use)};
      outage_.clear();
      ask_again_ = mono_clock() + kFailuresAreKept;
    }
    if (const auto miss = misses.find(id); miss != misses.end()) return failed(miss->second, ErrorCode::not_found);
    if (!outage_.empty()) return failed(outage_, ErrorCode::connection_failed);
    if (misses.size() >= kMissesMax)
      return failed("the schema was not looked up, because many others were unknown", ErrorCode::not_found);
  }
  auto found = registry_.by_id(id);
  if (found) {
    remember_id(found_, id);
    return found;
  }
  found_.erase(id);
  const ErrorCode code = found.code();
  if (code == ErrorCode::not_found)
    return failed(misses[id] = fmt::format("the schema registry has no schema with the id {}", id), code);
  if (code == ErrorCode::unsupported || code == ErrorCode::unsupported_version || auth::is_denial(code))
    return failed(misses[id] = explain(found.error()), ErrorCode::not_found);
  had_outage_ = true;
  problem_ = outage_ = fmt::format("schemas cannot be fetched: {}", explain(found.error()));
  ask_again_ = mono_clock() + kFailuresAreKept;
  return failed(outage_, ErrorCode::connection_failed);
}

bool RecordDecoder::has_subject(Part& part) {
  if (!part.has_subject) {
    const auto subjects = subjects_of_topic(registry_, topic_);
    part.has_subject = subjects && std::ranges::count(*subjects, topic_ + "-" + part.name) > 0;
  }
  return *part.has_subject;
}

}  // namespace weir::manage
