#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/config/properties.h"
#include "base/util/result.h"

/// Settings of nodes and topics. Each key is declared once, in keys.def.
namespace weir::config {

using Bool = bool;
using Int = int32_t;
using Long = int64_t;
using Double = double;
using String = std::string;
using List = std::vector<std::string>;
using Password = std::string;  // never shown

/// Kafka's ConfigDef.Type numbers, as in DescribeConfigs v3 responses.
enum class ValueType : int8_t { Bool = 1, String = 2, Int = 3, Long = 5, Double = 6, List = 7, Password = 9 };
enum class UpdateMode : uint8_t { read_only, cluster_wide };
/// Where a value comes from, numbered as in DescribeConfigs.
enum class Source : int8_t {
  unknown = 0,
  topic = 1,
  dynamic_broker = 2,
  dynamic_default_broker = 3,
  static_broker = 4,
  default_config = 5,
  client_metrics = 7,
  group = 8
};

struct Check {
  enum class Kind : uint8_t { any, range, one_of, all_of, default_only, no_effect } kind = Kind::any;
  int64_t low = 0, high = 0;
  const char* options = "";
  const char* why = "";  // why there is no other choice, or no effect
};
constexpr Check any() { return {}; }
constexpr Check at_least(int64_t low) { return {Check::Kind::range, low, INT64_MAX}; }
constexpr Check between(int64_t low, int64_t high) { return {Check::Kind::range, low, high}; }
constexpr Check one_of(const char* options) { return {Check::Kind::one_of, 0, 0, options}; }
/// A Kafka key of which only one value is supported yet: the others are refused, not ignored.
constexpr Check only(const char* option, const char* why) { return {Check::Kind::one_of, 0, 0, option, why}; }
constexpr Check all_of(const char* options) { return {Check::Kind::all_of, 0, 0, options}; }
/// Why weir.flush cannot be `interval`.
inline constexpr const char* kNoFlushInterval =
    "all records are synced together every few milliseconds anyway, so there is no longer interval to choose";
/// A Kafka key that has no effect here. Every value within Kafka's bounds is stored, with a warning.
constexpr Check without_effect(const char* why, int64_t low = INT64_MIN, int64_t high = INT64_MAX) {
  return {Check::Kind::no_effect, low, high, "", why};
}
/// A Kafka key whose user would lose records by relying on it: every value but the default is refused.
constexpr Check default_only(const char* why) { return {Check::Kind::default_only, 0, 0, "", why}; }

struct KeyInfo {
  std::string name;  // "log.retention.ms"
  ValueType type;
  const char* default_text;  // for numbers "" means unset
  UpdateMode mode;           // broker keys
  const char* synonym;       // topic keys: the broker key whose value is the default; "" if none
  Check check;
  const char* doc;

  bool is_text() const { return type == ValueType::String || type == ValueType::List || type == ValueType::Password; }
  bool is_secret() const { return type == ValueType::Password; }
};
std::span<const KeyInfo> broker_keys();
std::span<const KeyInfo> topic_keys();
std::span<const KeyInfo> group_keys();
std::span<const KeyInfo> client_metrics_keys();
/// These find the keys of topics and groups in accepted_keys.def, too, which the lists above leave out.
const KeyInfo* find_client_metrics_key(std::string_view name);
const KeyInfo* find_group_key(std::string_view name);
const KeyInfo* find_broker_key(std::string_view name);
const KeyInfo* find_topic_key(std::string_view name);

/// Checks a value's form and bounds. Errors: invalid_config, worded like Kafka's ("Invalid value x for configuration y:
/// …").
Status validate(const KeyInfo& key, std::string_view value);
/// The warning for a valid value that has no effect here. A key's default needs none.
std::optional<std::string> no_effect_warning(const KeyInfo& key, std::string_view value);

/// The plain spelling of a value, in which it is stored and described: "true" for " True", "7" for "+07".
std::string canonical(const KeyInfo& key, std::string_view value);

/// Longer times act as this one, 30 years: some multiples of it still fit into a Duration, which counts nanoseconds.
inline constexpr Long kLongestMs = Long{30} * 365 * 24 * 3600 * 1000;

/// The values with which a node runs (relations.h). No Long is so large that arithmetic on it overflows. `set` has the
/// values given in the file, as canonical text.
struct BrokerConfig {
#define BROKER(identifier, type, ...) type identifier{};
#include "base/config/keys.def"
  Values set;
  Values files;        // for those in `set` that are the whole content of a file: its path
  std::string path{};  // of the properties file, if there is one
};
struct TopicConfig {
#define TOPIC(identifier, type, ...) type identifier{};
#include "base/config/keys.def"
};
struct GroupConfig {
#define GROUP(identifier, type, ...) type identifier{};
#include "base/config/keys.def"
};

/// Resolves placeholders (providers.h), checks each value, then the values against each other (relations.h).
/// Errors: invalid_config with the key; if neither Weir nor Kafka has that key, also with the most similar one. Kafka
/// keys without meaning here add a line to `warnings`.
Result<BrokerConfig> make_broker_config(const Values& values, Warnings& warnings);

/// A key's effective value: the topic's, else the dynamic broker value, else the one in the file, else the default.
struct Effective {
  std::string value;
  Source source = Source::default_config;
};
struct Layers {
  const Values* topic = nullptr;            // explicit configs of the topic or group
  const Values* dynamic_broker = nullptr;   // of this node
  const Values* dynamic_default = nullptr;  // of all brokers
  const Values* file = nullptr;             // server.properties
};
Effective effective_topic_value(const KeyInfo& key, const Layers& layers);
Effective effective_broker_value(const KeyInfo& key, const Layers& layers);
TopicConfig make_topic_config(const Layers& layers);
GroupConfig make_group_config(const Layers& layers);

/// A synonym in DescribeConfigs. The functions below list a key's synonyms, most specific first.
struct Synonym {
  std::string name, value;
  Source source;
};
std::vector<Synonym> synonyms_of_topic_key(const KeyInfo& key, const Layers& layers);
std::vector<Synonym> synonyms_of_broker_key(const KeyInfo& key, const Layers& layers);

/// The known key most similar to `name` (Damerau-Levenshtein distance), if it is similar enough for a typo.
std::optional<std::string> nearest_key(std::string_view name);
std::optional<std::string> nearest_topic_key(std::string_view name);
/// Whether Kafka has a broker key of this name that has no effect here (accepted_keys.def).
bool is_accepted_key(std::string_view name);

}  // namespace weir::config
