#include "tools/services/mirror/state/records.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"

namespace weir::mirror {
namespace {

constexpr std::array kPhaseNames{"copying", "cutting", "cut", "returning", "returned"};

void definition_fields(auto& v, const Definition& d, const auto& secrets) {
  v.field("from", d.from).field("topics", d.topics).field("rate", d.rate).field("registry", d.registry);
  v.field("secrets", secrets).field("owner", d.owner).field("source_cluster_id", d.source_cluster_id);
  v.field("created_ms", d.created_ms).field("brokers", d.brokers).field("allow_public", d.allow_public);
}

struct TopicRecord {
  TopicState topic{};
  std::string phase{}, source_id{};

  void fields(auto& v) const {
    v.field("phase", phase)
        .field("source_id", source_id)
        .field("since_ms", topic.since_ms)
        .field("starts", topic.starts);
    v.field("cut", topic.forks).field("cut_ms", topic.cut_ms).field("held", topic.held).field("gone", topic.gone);
  }
};

std::string stored_text(const TopicState& topic) {
  return JsonWriter().value(TopicRecord{topic, phase_name(topic.phase), topic.source_id.to_string()}).take();
}
std::string stored_text(const std::string& note) { return note; }

Result<TopicState> topic_state_in(std::string_view json) {
  TRY_ASSIGN(TopicRecord read, JsonFields::parse<TopicRecord>(json, JsonFields::Check::types));
  const auto* phase = std::ranges::find(kPhaseNames, read.phase);
  if (phase == kPhaseNames.end()) return Error(ErrorCode::invalid_request, "mirror", "the phase is unknown");
  read.topic.phase = static_cast<Phase>(phase - kPhaseNames.begin());
  TRY_ASSIGN(read.topic.source_id, Uuid::parse(read.source_id));
  return std::move(read.topic);
}

service::StateRecord text_record(std::string key, const std::string& value) {
  return {std::move(key), Buffer::copy_of(as_bytes(value))};
}

/// `all` is a State or a Change.
void each_entry(const std::string& mirror, const auto& all, const auto& take) {
  for (const auto& [key, note] : all.notes) take(fmt::format("note/{}/{}", mirror, key), note);
  for (const auto& [name, topic] : all.topics) take(fmt::format("topic/{}/{}", mirror, name), topic);
}

size_t size_after(const auto& entries, const auto& changes) {
  size_t size = entries.size();
  for (const auto& [key, value] : changes) size = size + (value ? 1 : 0) - entries.count(key);
  return size;
}

}  // namespace

const char* phase_name(Phase phase) { return kPhaseNames.at(static_cast<size_t>(phase)); }

Status check_mirror_name(std::string_view name) {
  const auto is_plain = [](unsigned char c) { return c < 128 && std::isalnum(c) != 0; };
  const auto fits = [&](char c) { return is_plain(c) || c == '.' || c == '_' || c == '-'; };
  if (!name.empty() && name.size() <= 100 && is_plain(name[0]) && std::ranges::all_of(name, fits)) return {};
  return Error(ErrorCode::invalid_argument, "mirror",
               "a mirror's name has up to 100 letters, digits, '.', '_' and '-', and begins with a letter or digit");
}

Status Stored::replay(std::string_view key, std::optional<std::string_view> value) {
  const auto next_part = [&key] {
    std::string part(key.substr(0, key.find('/')));
    key.remove_prefix(std::min(key.size(), part.size() + 1));
    return part;
  };
  const std::string kind = next_part(), name = next_part(), rest(key);
  const auto read = [&](const auto& fields) { return JsonFields::parse(*value, JsonFields::Check::types, fields); };
  if (kind == "backup" && value) return read([&](JsonFields& in) { in.field("time_ms", backup_ms); });
  if (kind != "mirror" && kind != "topic" && kind != "note") return {};
  TRY(check_mirror_name(name));
  if (!value) {
    if (!mirrors.contains(name)) return {};
    kind == "mirror"  ? mirrors.erase(name)
    : kind == "topic" ? mirrors[name].topics.erase(rest)
                      : mirrors[name].notes.erase(rest);
  } else if (kind == "mirror") {
    Definition definition{name};
    TRY(read([&](JsonFields& in) { definition_fields(in, definition, definition.secrets.all); }));
    mirrors[name].definition = std::move(definition);
  } else if (kind == "topic") {
    TRY_ASSIGN(mirrors[name].topics[rest], topic_state_in(*value));
  } else {
    mirrors[name].notes[rest] = *value;
  }
  return {};
}

Records Stored::records() const {
  Records out = backup_ms ? backup_record(*backup_ms) : Records();
  for (const auto& [name, state] : mirrors) {
    if (state.definition.name.empty()) continue;
    each_entry(name, state,
               [&](const std::string& key, const auto& value) { out.push_back(text_record(key, stored_text(value))); });
    out.push_back(records_of(state.definition)[0]);
  }
  return out;
}

Records records_of(const Definition& definition) {
  JsonWriter json;
  definition_fields(json.begin_object(), definition, definition.secrets);
  return {text_record("mirror/" + definition.name, json.end_object().text())};
}

Result<Records> records_of(const State& state, const Change& change) {
  Records out;
  each_entry(state.definition.name, change, [&](const std::string& key, const auto& value) {
    out.push_back(value ? text_record(key, stored_text(*value)) : service::StateRecord{key, std::nullopt});
  });
  const auto is_large = [](const service::StateRecord& r) { return r.value && r.value->size() > kStateRecordBytesMax; };
  if (size_after(state.topics, change.topics) > kMirrorTopicsMax ||
      size_after(state.notes, change.notes) > kMirrorNotesMax || std::ranges::any_of(out, is_large))
    return Error::complete(
        ErrorCode::limit_reached, "mirror",
        fmt::format(
            "this is too much for one mirror, which holds up to {} topics; divide them among several with --topics",
            kMirrorTopicsMax));
  if (out.empty()) out.push_back({"confirm", std::nullopt});
  return out;
}

Records removal_of(const State& state) {
  Records out;
  each_entry(state.definition.name, state, [&](const std::string& key, const auto&) {
    out.push_back({key, std::nullopt});
  });
  out.push_back({"mirror/" + state.definition.name, std::nullopt});
  return out;
}

Records backup_record(WallMillis time_ms) {
  return {text_record("backup", fmt::format(R"({{"time_ms":{}}})", time_ms))};
}

}  // namespace weir::mirror
