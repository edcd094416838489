#include "broker/coordinators/share/letter_topic.h"

#include <fmt/format.h>

#include "base/config/dead_letter_rule.h"
#include "base/service/owner.h"
#include "broker/context/topic_settings.h"
#include "broker/security/rights/node_authority.h"

namespace weir::broker {
namespace {

std::string why_unfit_for_letters(const Services& node, const std::string& topic) {
  const config::Layers layers = layers_of_topic(node.image(), node.config, topic);
  const auto of_broker = [&](const char* key) {
    return config::effective_broker_value(*config::find_broker_key(key), layers).value;
  };
  if (topic.empty()) return fmt::format("{} was removed while they waited.", config::kLetterTopicKey);
  std::optional<bool> takes_letters;
  if (node.image().topic(topic)) takes_letters = config::make_topic_config(layers).errors_deadletterqueue_group_enable;
  return config::why_no_letters(topic, takes_letters, of_broker);
}

std::string lacking_for_letters(const auth::Rights& rights, const LetterTopic& topic, bool exists,
                                const std::string& source) {
  using auth::Operation;
  constexpr auto kOfTopic = auth::ResourceType::topic;
  if (!rights.may(Operation::write, kOfTopic, topic.name)) return "Write on the dead-letter topic";
  if (!exists && !rights.may(Operation::create, kOfTopic, topic.name) &&
      !rights.may(Operation::create, auth::ResourceType::cluster, auth::kCluster))
    return "Create on the dead-letter topic";
  return topic.copies && !rights.may(Operation::read, kOfTopic, source) ? "Read on Topic " + source : "";
}

}  // namespace

LetterTopic::LetterTopic(const Services& node, const std::string& group, const std::string& source) {
  const config::Layers layers = layers_of_group(node.image(), node.config, group);
  const config::GroupConfig settings = config::make_group_config(layers);
  name = settings.errors_deadletterqueue_topic_name;
  copies = settings.errors_deadletterqueue_copy_record_enable;
  unfit = why_unfit_for_letters(node, name);
  const auto field = layers.topic->find(config::kLetterOwnerKey);
  const auto owner = field == layers.topic->end() ? std::nullopt : service::owner_of_field(field->second);
  if (!owner) return;
  const std::string right = lacking_for_letters({node.authority, owner->who}, *this,
                                                node.image().topic(name) != nullptr, source);
  if (!right.empty())
    denied = fmt::format("The user in the group's {} lacks {}. Grant it, or set {} again as another user.",
                         config::kLetterOwnerKey, right, config::kLetterTopicKey);
}

}  // namespace weir::broker
