#include "base/config/config.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <type_traits>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/copy_mark.h"
#include "base/config/dead_letter_keys.h"
#include "base/config/listener_settings.h"
#include "base/config/providers.h"
#include "base/config/relations.h"
#include "base/config/units.h"
#include "base/text/ascii.h"
#include "base/text/split.h"

namespace weir::config {
namespace {

std::string dotted(std::string_view identifier) {
  std::string name(identifier);
  std::replace(name.begin(), name.end(), '_', '.');
  return name;
}

const char* const kAcceptedKeys[] = {
#define ACCEPTED(name) name,
#include "base/config/accepted_keys.def"
};

std::optional<int64_t> to_integer(std::string_view s) {
  s = trim_blanks(s);
  if (s.starts_with('+') && !s.starts_with("+-")) s.remove_prefix(1);
  int64_t v = 0;
  auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), v);
  if (error != std::errc() || end != s.data() + s.size() || s.empty()) return std::nullopt;
  return v;
}

std::optional<double> to_double(std::string_view s) {
  std::string text(trim_blanks(s));
  char* end = nullptr;
  double v = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || text.find_first_of("xX") != std::string::npos) return std::nullopt;
  return v;
}

bool is_one_of(std::string_view value, const char* options) {
  for (const std::string& option : split_list(options)) {
    if (option == value) return true;
  }
  return false;
}

/// Compares numbers by value ("0.50" is "0.5") and all other types as text.
bool is_default(const KeyInfo& key, std::string_view value) {
  const std::string_view standard = key.default_text;
  switch (key.type) {
    case ValueType::Int:
    case ValueType::Long:
      return to_integer(value) == to_integer(standard);
    case ValueType::Double:
      return to_double(value) == to_double(standard);
    default:
      return value == standard;
  }
}

Error bad_value(const KeyInfo& key, std::string_view value, std::string_view why) {
  return {ErrorCode::invalid_config, "config",
          fmt::format("Invalid value {} for configuration {}: {}", value, key.name, why)};
}

// Convert text that validate() accepted to the typed member.
void assign(bool& out, const std::string& text) { out = trim_blanks(text) == "true"; }
void assign(int32_t& out, const std::string& text) { out = static_cast<int32_t>(to_integer(text).value_or(-1)); }
void assign(int64_t& out, const std::string& text) { out = to_integer(text).value_or(-1); }
void assign(double& out, const std::string& text) { out = to_double(text).value_or(0); }
void assign(std::string& out, const std::string& text) { out = std::string(trim_blanks(text)); }
void assign(std::vector<std::string>& out, const std::string& text) { out = split_list(text); }

const std::string* lookup(const Values* values, const std::string& name) {
  if (!values) return nullptr;
  auto it = values->find(name);
  return it == values->end() ? nullptr : &it->second;
}

/// The value that is set for a broker key, if any, under its own name or an older one that Kafka still accepts.
std::optional<Effective> set_broker_value(const std::string& name, const Layers& layers) {
  if (auto* v = lookup(layers.dynamic_broker, name)) return Effective{*v, Source::dynamic_broker};
  if (auto* v = lookup(layers.dynamic_default, name)) return Effective{*v, Source::dynamic_default_broker};
  if (auto* v = lookup(layers.file, name)) return Effective{*v, Source::static_broker};
  struct Older {
    const char *name, *older;
    int64_t factor;
  };
  static constexpr Older kOlder[] = {{"log.retention.ms", "log.retention.minutes", 60'000},
                                     {"log.retention.ms", "log.retention.hours", 3'600'000},
                                     {"log.roll.ms", "log.roll.hours", 3'600'000},
                                     {"log.roll.jitter.ms", "log.roll.jitter.hours", 3'600'000}};
  for (const Older& o : kOlder) {
    if (name != o.name) continue;
    if (auto* v = lookup(layers.file, o.older)) {
      int64_t n = to_integer(*v).value_or(-1);
      return Effective{std::to_string(n < 0 ? -1 : n * o.factor), Source::static_broker};
    }
  }
  return std::nullopt;
}

/// What a node's setting says once its placeholders are resolved. A properties file has no comments behind values, but
/// tutorials show them: where '#' cannot be part of the value, it begins one.
Result<std::string> value_as_meant(const KeyInfo& key, const Values& values, Warnings& warnings) {
  std::string_view written = values.at(key.name);
  const bool free_text = key.is_text() && key.check.kind == Check::Kind::any;
  if (const size_t hash = written.find('#');
      !free_text && hash != std::string_view::npos && !trim_blanks(written.substr(0, hash)).empty()) {
    written = trim_blanks(written.substr(0, hash));
    warnings.push_back(
        fmt::format("{} is read as {}; Kafka would refuse the comment behind it, so move that to a line "
                    "of its own",
                    key.name, written));
  } else if (!key.is_secret() && written.find(" #") != std::string_view::npos) {
    warnings.push_back(
        fmt::format("{}: '#' and what follows are part of the value; a comment needs a line of its own", key.name));
  }
  const auto resolved = resolve_placeholders(written, values);
  if (!resolved) return Error(resolved.code(), "config", fmt::format("{}: {}", key.name, resolved.error().detail));
  if (!key.is_secret() && *resolved == written && written.find("${") != std::string_view::npos) {
    warnings.push_back(fmt::format(
        "{}: {} is taken literally; a variable is written ${{env:NAME}}, with config.providers", key.name, written));
  }
  TRY_ASSIGN(const std::string plain, key.is_text() ? *resolved : without_unit(key.name, *resolved));
  std::string value = canonical(key, plain);
  if (value.empty() && !key.is_text()) return bad_value(key, "''", "a value is missing");
  TRY(validate(key, value));
  return value;
}

/// A key has the form `some.words`. Anything else may be a value that an editor has wrapped.
bool may_be_part_of_a_secret(const std::string& name, const Values& values) {
  const auto is_secret = [](const auto& entry) {
    const auto own = listener_key(entry.first);
    const KeyInfo* key = own ? own->key : find_broker_key(entry.first);
    return key != nullptr && key->is_secret();
  };
  const bool like_a_key = name.find('.') != std::string::npos &&
                          name.find_first_not_of("abcdefghijklmnopqrstuvwxyz.-") == std::string::npos;
  return !like_a_key && std::ranges::any_of(values, is_secret);
}

bool has_secured_listener(const BrokerConfig& config) {
  const auto has = [](const List& list, const std::string& start) {
    return std::ranges::any_of(list, [&](const std::string& item) { return ascii_lower(item).starts_with(start); });
  };
  const auto is_secured_and_used = [&](const std::string& mapping) {
    const std::string lower = ascii_lower(mapping), name = lower.substr(0, lower.rfind(':'));
    return !lower.ends_with(":plaintext") &&
           (has(config.listeners, name + ':') || has(config.controller_listener_names, name));
  };
  return has(config.weir_http_listeners, "https:") ||
         std::ranges::any_of(config.listener_security_protocol_map, is_secured_and_used);
}

/// Kafka also takes its assignors by the names of their classes.
std::string assignor_names(std::string_view list) {
  constexpr std::string_view kPackage = "org.apache.kafka.coordinator.group.assignor.", kSuffix = "Assignor";
  std::vector<std::string> names = split_list(list);
  for (std::string& name : names)
    if (name.starts_with(kPackage) && name.ends_with(kSuffix))
      name = ascii_lower(name.substr(kPackage.size(), name.size() - kPackage.size() - kSuffix.size()));
  return fmt::format("{}", fmt::join(names, ","));
}

template <class T>
void assign_of_broker(T& out, const KeyInfo& key, const Layers& layers) {
  assign(out, effective_broker_value(key, layers).value);
  if constexpr (std::is_same_v<T, Long>) {
    constexpr Long kLargest = Long{1} << 50;  // a pebibyte
    out = std::min(out, key.name.ends_with(".ms")        ? kLongestMs
                        : key.name.ends_with(".seconds") ? kLongestMs / 1000
                                                         : kLargest);
  }
}

}  // namespace

bool is_accepted_key(std::string_view name) {
  for (const char* key : kAcceptedKeys) {
    if (name == key) return true;
  }
  // The names of per-listener, provider and plugin settings have variable parts.
  for (std::string_view prefix :
       {"listener.name.", "config.providers.", "rsm.config.", "rlmm.config.", "confluent.", "zookeeper."}) {
    if (name.substr(0, prefix.size()) == prefix) return true;
  }
  return false;
}

std::span<const KeyInfo> broker_keys() {
  static const std::vector<KeyInfo> keys = {
#define BROKER(identifier, type, default_text, mode, check, doc) \
  {dotted(#identifier), ValueType::type, default_text, UpdateMode::mode, "", check, doc},
#include "base/config/keys.def"
  };
  return keys;
}

std::span<const KeyInfo> topic_keys() {
  static const std::vector<KeyInfo> keys = {
#define TOPIC(identifier, type, default_text, synonym, check, doc) \
  {dotted(#identifier), ValueType::type, default_text, UpdateMode::cluster_wide, synonym, check, doc},
#include "base/config/keys.def"
  };
  return keys;
}

std::span<const KeyInfo> group_keys() {
  static const std::vector<KeyInfo> keys = {
#define GROUP(identifier, type, default_text, synonym, check, doc) \
  {dotted(#identifier), ValueType::type, default_text, UpdateMode::cluster_wide, synonym, check, doc},
#include "base/config/keys.def"
  };
  return keys;
}

std::span<const KeyInfo> client_metrics_keys() {
  static const std::vector<KeyInfo> keys = {
#define CLIENT_METRICS(identifier, type, default_text, check, doc) \
  {dotted(#identifier), ValueType::type, default_text, UpdateMode::cluster_wide, "", check, doc},
#include "base/config/keys.def"
  };
  return keys;
}

namespace {

const KeyInfo* find_key(std::span<const KeyInfo> keys, std::string_view name) {
  const auto found = std::ranges::find(keys, name, &KeyInfo::name);
  return found == keys.end() ? nullptr : &*found;
}

#define WEIR_ACCEPTED_ROW(name, type, default_text, check) \
  {name, ValueType::type, default_text, UpdateMode::cluster_wide, "", check, "No effect in Weir."},

const KeyInfo* find_accepted_topic_key(std::string_view name) {
  static const std::vector<KeyInfo> keys = {
#define ACCEPTED_TOPIC WEIR_ACCEPTED_ROW
#include "base/config/accepted_keys.def"
  };
  return find_key(keys, name);
}

const KeyInfo* find_accepted_group_key(std::string_view name) {
  static const std::vector<KeyInfo> keys = {
#define ACCEPTED_GROUP WEIR_ACCEPTED_ROW
#include "base/config/accepted_keys.def"
  };
  return find_key(keys, name);
}

#undef WEIR_ACCEPTED_ROW

}  // namespace

const KeyInfo* find_client_metrics_key(std::string_view name) { return find_key(client_metrics_keys(), name); }
const KeyInfo* find_broker_key(std::string_view name) { return find_key(broker_keys(), name); }

const KeyInfo* find_group_key(std::string_view name) {
  static const KeyInfo owner{kLetterOwnerKey,
                             ValueType::String,
                             "",
                             UpdateMode::cluster_wide,
                             "",
                             any(),
                             "The user with whose rights the group's dead letters are written. Weir sets it."};
  if (name == owner.name) return &owner;
  const KeyInfo* key = find_key(group_keys(), name);
  return key ? key : find_accepted_group_key(name);
}

const KeyInfo* find_topic_key(std::string_view name) {
  static const KeyInfo copy{kCopySetting,
                            ValueType::String,
                            "",
                            UpdateMode::read_only,
                            "",
                            any(),
                            "The mirror or restore that this topic belongs to. Clients cannot write to the topic."};
  if (name == copy.name) return &copy;
  const KeyInfo* key = find_key(topic_keys(), name);
  return key ? key : find_accepted_topic_key(name);
}

std::string canonical(const KeyInfo& key, std::string_view value) {
  value = trim_blanks(value);
  const std::string lower = ascii_lower(value);
  switch (key.type) {
    case ValueType::Bool:
      if (lower == "true" || lower == "false") return lower;
      break;
    case ValueType::Int:
    case ValueType::Long:
      if (const auto number = to_integer(value)) return std::to_string(*number);
      break;
    case ValueType::Double:  // Java allows the suffix of a literal
      if ((lower.ends_with('d') || lower.ends_with('f')) && to_double(value.substr(0, value.size() - 1)))
        value.remove_suffix(1);
      break;
    case ValueType::List:
      if (key.name == "group.consumer.assignors") return assignor_names(value);
      return fmt::format("{}", fmt::join(split_list(value), ","));
    case ValueType::String:
      if (key.name == "group.consumer.migration.policy") return lower;  // the only choice whose case Kafka ignores
      break;
    case ValueType::Password:
      break;
  }
  return std::string(value);
}

Status validate(const KeyInfo& key, std::string_view written) {
  const std::string value = canonical(key, written);
  long double number = 0;  // exact for every Long
  switch (key.type) {
    case ValueType::Bool:
      if (value != "true" && value != "false")
        return bad_value(key, value, "Expected value to be either true or false");
      break;
    case ValueType::Int:
    case ValueType::Long: {
      auto v = to_integer(value);
      if (!v || (key.type == ValueType::Int && (*v > INT32_MAX || *v < INT32_MIN))) {
        return bad_value(key, value,
                         key.type == ValueType::Int ? "Not a number of type INT" : "Not a number of type LONG");
      }
      number = static_cast<long double>(*v);
      break;
    }
    case ValueType::Double: {
      auto v = to_double(value);
      if (!v) return bad_value(key, value, "Not a number of type DOUBLE");
      number = *v;
      break;
    }
    case ValueType::String:
    case ValueType::List:
    case ValueType::Password:
      break;
  }
  switch (key.check.kind) {
    case Check::Kind::any:
      break;
    case Check::Kind::no_effect:
    case Check::Kind::range:
      if (!(number >= static_cast<long double>(key.check.low)))
        return bad_value(key, value, fmt::format("Value must be at least {}", key.check.low));
      if (key.check.high < INT64_MAX && number > static_cast<long double>(key.check.high))
        return bad_value(key, value, fmt::format("Value must be no more than {}", key.check.high));
      break;
    case Check::Kind::one_of:
      if (!is_one_of(value, key.check.options)) {
        const char* why = key.check.why;
        return bad_value(key, value,
                         fmt::format("String must be one of: {}{}{}", key.check.options, *why ? "; " : "", why));
      }
      break;
    case Check::Kind::all_of:
      for (const std::string& item : split_list(value)) {
        if (!is_one_of(item, key.check.options))
          return bad_value(key, value, fmt::format("String must be one of: {}", key.check.options));
      }
      break;
    case Check::Kind::default_only:
      if (!is_default(key, value)) {
        return bad_value(key, value,
                         fmt::format("The key has no effect here and takes only its default '{}'; {}", key.default_text,
                                     key.check.why));
      }
      break;
  }
  return {};
}

std::optional<std::string> no_effect_warning(const KeyInfo& key, std::string_view value) {
  if (key.check.kind != Check::Kind::no_effect || is_default(key, canonical(key, value))) return std::nullopt;
  return fmt::format("{} has no effect in Weir: {}", key.name, key.check.why);
}

Result<BrokerConfig> make_broker_config(const Values& values, Warnings& warnings) {
  BrokerConfig config;
  std::string ignored;
  std::vector<Error> of_security;  // a node without TLS and SASL starts in spite of these
  const auto take = [&](const KeyInfo& key, const std::string& stored_as) -> Status {
    auto value = value_as_meant(key, values, warnings);
    if (std::string file = file_of_placeholder(values.at(key.name), values); value && !file.empty())
      config.files[stored_as] = std::move(file);
    if (value)
      config.set[stored_as] = std::move(*value);
    else if (key.name.find("ssl.") != std::string::npos || key.name.find("sasl.") != std::string::npos)
      of_security.push_back(value.error());
    else
      return value.error();
    return {};
  };
  for (const auto& [name, value] : values) {
    if (const KeyInfo* key = find_broker_key(name)) {
      TRY(take(*key, name));
      if (is_accepted_key(name)) ignored.append(ignored.empty() ? "" : ", ").append(name);
    } else if (const auto own = listener_key(name)) {
      KeyInfo prefixed = *own->key;
      prefixed.name = name;
      TRY(take(prefixed, own->name()));
    } else if (is_accepted_key(name)) {
      if (!name.starts_with("config.providers")) ignored.append(ignored.empty() ? "" : ", ").append(name);
    } else {
      auto near = nearest_key(name);
      if (!near && may_be_part_of_a_secret(name, values)) {
        return Error(ErrorCode::invalid_config, "config",
                     "a line has an unknown key, which is not shown because it may be part of a password; a value that "
                     "continues on the next line needs a \\ at the end of the first");
      }
      return Error(
          ErrorCode::invalid_config, "config",
          near ? fmt::format("unknown key {}; did you mean {}?", name, *near)
               : fmt::format(
                     "unknown key {}; `weir config describe broker ID --all --docs` shows the keys of a running node",
                     name));
    }
  }
  if (!ignored.empty()) warnings.push_back(fmt::format("keys of Kafka without a meaning here, ignored: {}", ignored));
  Layers layers;
  layers.file = &config.set;
#define BROKER(identifier, ...) assign_of_broker(config.identifier, *find_broker_key(dotted(#identifier)), layers);
#include "base/config/keys.def"
  if (!of_security.empty() && has_secured_listener(config)) return of_security.front();
  for (const Error& error : of_security) warnings.push_back(error.detail + "; ignored, since no listener needs it");
  TRY(reconcile(config, warnings));
  return config;
}

Effective effective_broker_value(const KeyInfo& key, const Layers& layers) {
  if (auto v = set_broker_value(key.name, layers)) return *v;
  return {key.default_text, Source::default_config};
}

Effective effective_topic_value(const KeyInfo& key, const Layers& layers) {
  if (auto* v = lookup(layers.topic, key.name)) return {*v, Source::topic};
  if (key.synonym[0] != '\0') {
    if (auto v = set_broker_value(key.synonym, layers); v && (key.is_text() || !v->value.empty())) return *v;
  }
  // retention.ms and segment.ms also follow the broker's older keys, which are found through their synonyms.
  return {key.default_text, Source::default_config};
}

TopicConfig make_topic_config(const Layers& layers) {
  TopicConfig config;
  const KeyInfo* key = topic_keys().data();
#define TOPIC(identifier, ...) assign(config.identifier, effective_topic_value(*key++, layers).value);
#include "base/config/keys.def"
  // Any negative value means "no limit".
  config.retention_ms = std::max<Long>(config.retention_ms, -1);
  config.retention_bytes = std::max<Long>(config.retention_bytes, -1);
  return config;
}

GroupConfig make_group_config(const Layers& layers) {
  GroupConfig config;
  const KeyInfo* key = group_keys().data();
#define GROUP(identifier, ...) assign(config.identifier, effective_topic_value(*key++, layers).value);
#include "base/config/keys.def"
  return config;
}

std::vector<Synonym> synonyms_of_broker_key(const KeyInfo& key, const Layers& layers) {
  std::vector<Synonym> out;
  if (auto* v = lookup(layers.dynamic_broker, key.name)) out.push_back({key.name, *v, Source::dynamic_broker});
  if (auto* v = lookup(layers.dynamic_default, key.name)) out.push_back({key.name, *v, Source::dynamic_default_broker});
  if (auto* v = lookup(layers.file, key.name)) out.push_back({key.name, *v, Source::static_broker});
  if (key.default_text[0] != '\0' || key.is_text()) {
    out.push_back({key.name, key.default_text, Source::default_config});
  }
  return out;
}

std::vector<Synonym> synonyms_of_topic_key(const KeyInfo& key, const Layers& layers) {
  std::vector<Synonym> out;
  if (auto* v = lookup(layers.topic, key.name)) out.push_back({key.name, *v, Source::topic});
  if (const KeyInfo* broker = find_broker_key(key.synonym)) {
    for (Synonym& s : synonyms_of_broker_key(*broker, layers)) out.push_back(std::move(s));
  }
  return out;
}

namespace {

/// Keeps the candidate that is nearest to `name`.
struct Nearest {
  std::string_view name;
  std::optional<std::string> best;
  size_t best_distance = std::max<size_t>(2, name.size() / 4) + 1;
  void consider(std::string_view candidate) {
    size_t d = edit_distance(name, candidate);
    if (d < best_distance) best_distance = d, best = std::string(candidate);
  }
};

}  // namespace

std::optional<std::string> nearest_key(std::string_view name) {
  Nearest nearest{name};
  for (const KeyInfo& key : broker_keys()) nearest.consider(key.name);
  for (const char* key : kAcceptedKeys) nearest.consider(key);
  return nearest.best;
}

std::optional<std::string> nearest_topic_key(std::string_view name) {
  Nearest nearest{name};
  for (const KeyInfo& key : topic_keys()) nearest.consider(key.name);
  return nearest.best;
}

}  // namespace weir::config
