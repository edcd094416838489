#include "base/cluster/own_topics.h"

#include <algorithm>
#include <sstream>

#include "base/util/check.h"

namespace weir {

const OwnTopic* find_own_topic(std::string_view name) {
  static constexpr OwnTopic kAll[] = {
#define OWN_TOPIC(constant, name, kind, readers, settings, holds) \
  {name, OwnTopic::Kind::kind, OwnTopic::Readers::readers, settings, holds},
#include "base/cluster/own_topics.def"
  };
  const OwnTopic* found = std::ranges::find(kAll, name, &OwnTopic::name);
  return found == std::end(kAll) ? nullptr : found;
}

bool is_state_topic(std::string_view name) {
  const OwnTopic* own = find_own_topic(name);
  return own && own->kind == OwnTopic::Kind::state;
}

OwnTopic::Readers readers_of_topic(std::string_view name) {
  const OwnTopic* own = find_own_topic(name);
  return own ? own->readers : OwnTopic::Readers::cluster;
}

std::map<std::string, std::string> own_topic_settings(std::string_view name) {
  CHECK(is_own_topic(name), "other topics get the defaults", std::string(name));
  const OwnTopic* own = find_own_topic(name);
  if (!own) return {{"cleanup.policy", "compact"}, {"max.message.bytes", "67108864"}};
  std::map<std::string, std::string> out{{"cleanup.policy", own->cleanup_policy()}};
  std::istringstream pairs{std::string(own->settings)};
  for (std::string key; std::getline(pairs, key, '=');) std::getline(pairs, out[key], ' ');
  return out;
}

}  // namespace weir
