#include "tools/admin/manage/records/record_encoder.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/json_text.h"
#include "base/text/shortened.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {

Result<RecordEncoder> RecordEncoder::open(schema::RegistryClient& registry, const std::string& topic,
                                          const Encoding& key, const Encoding& value) {
  RecordEncoder out;
  TRY(out.value_.open(registry, topic, value));
  TRY(out.key_.open(registry, topic, key));
  return out;
}

Status RecordEncoder::encode(IncomingRecord& incoming) const {
  const std::optional<std::string> old_key = incoming.offset ? incoming.record.key : std::nullopt;
  TRY(key_.encode(incoming.record.key, incoming.decoded_key));
  if (old_key && old_key != incoming.record.key) incoming.partition.reset();  // other bytes belong elsewhere
  return value_.encode(incoming.record.value, incoming.decoded_value);
}

Status RecordEncoder::Part::open(schema::RegistryClient& registry, const std::string& topic, const Encoding& wanted) {
  how = wanted;
  if (!how.subject.empty() || !how.message.empty()) {
    if (how.form != Form::automatic && how.form != Form::schema)
      return usage(fmt::format("a {} of the format {} has no schema or message", name, name_of_form(how.form)));
    how.form = Form::schema;
  }
  if (how.subject.empty()) how.subject = topic + "-" + name;
  if (how.form == Form::automatic) {
    const auto subjects = subjects_of_topic(registry, topic);
    if (!subjects) {
      return failed(fmt::format("cannot tell whether the topic has a schema: {}. The {} format raw needs no registry",
                                explain(subjects.error()), name),
                    subjects.code());
    }
    how.form = std::ranges::count(*subjects, how.subject) > 0 ? Form::schema : Form::raw;
  }
  if (how.form != Form::schema) return {};
  const auto version = named_version(registry, how.subject);
  if (version.code() == ErrorCode::not_found)
    return usage(fmt::format("the registry has no schema {}; `weir schema add SUBJECT FILE` adds one", how.subject));
  if (!version) return version.error();
  entry.id = version->id;
  TRY_ASSIGN(entry.schema, registry.by_id(entry.id));
  if (!how.message.empty() && entry.schema->kind() != schema::Kind::protobuf)
    return usage(fmt::format("{} is not Protobuf, so it has no messages to choose from", how.subject));
  return {};
}

Status RecordEncoder::Part::encode(std::optional<std::string>& bytes, const std::optional<std::string>& decoded) const {
  if (!bytes || how.form == Form::raw) return {};
  const std::string text = decoded.value_or(*bytes);
  if (how.form != Form::schema) {
    bytes = form_bytes(how.form, text);
    if (bytes) return {};
    return usage(
        fmt::format("the {} `{}` does not fit the format {}", name, shortened(text, 100), name_of_form(how.form)));
  }
  auto payload = entry.schema->from_json(text, how.message);
  // A string needs no quotes. But a JSON Schema that has refused a number may take any string.
  const auto is_judged = [&] { return entry.schema->kind() == schema::Kind::json && entry.schema->to_json(text).ok(); };
  if (!payload && !is_judged() && is_plain_text(text) && text.find_first_of("{[\"") != 0)
    if (auto quoted = entry.schema->from_json(json_text(text), how.message)) payload = std::move(quoted);
  if (const size_t last = text.find_last_not_of(" \t\r");
      !payload && last != std::string::npos && (text[last] == '{' || text[last] == '['))
    return usage(fmt::format(
        "the {} is only the beginning of a JSON value; write one record per line, for example with `jq -c`", name));
  if (!payload)
    return usage(
        fmt::format("the {} does not fit {} (id {}): {}", name, how.subject, entry.id, payload.error().detail));
  schema::append_prefix(bytes.emplace(), entry.id);
  *bytes += *payload;
  return {};
}

}  // namespace weir::manage
