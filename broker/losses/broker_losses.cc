#include "broker/losses/broker_losses.h"

#include <fmt/format.h>

#include "base/util/own_topics.h"
#include "broker/share/share_sessions.h"
#include "log/losses.h"

namespace weir::broker {
namespace {

std::string cause_of_loss(const replication::RecordLoss& loss, BrokerId node, bool sole) {
  using Cause = replication::RecordLoss::Cause;
  const std::string offsets = loss.offsets.end - loss.offsets.from == 1
                                  ? fmt::format("The contents of offset {} of partition {}", loss.offsets.from,
                                                loss.tp.partition)
                                  : fmt::format("Offsets {} to {} of partition {}", loss.offsets.from,
                                                loss.offsets.end - 1, loss.tp.partition);
  switch (loss.cause) {
    case Cause::files:
      return fmt::format(
          "{} are missing on the disk of node {}, and no other replica has them. New records reuse these offsets.",
          offsets, node);
    case Cause::truncated:
      return fmt::format(
          "{} are missing on its new leader. Node {} has set them aside in a directory *-stray, which `weir dump` "
          "reads.",
          offsets, node);
    case Cause::damage:
      return fmt::format("{} are damaged or missing on the disk of node {}, and no other replica has them.", offsets,
                         node);
    case Cause::unclean:
      break;
  }
  return fmt::format("Partition {} {}. How many records it lacks is unknown.", loss.tp.partition,
                     sole ? "had its only replica on a disk that was emptied, replaced or restored"
                          : "got a leader that was not in sync, by an unclean election");
}

const char* remedy_of_loss(const std::string& topic) {
  if (topic == kOffsetsTopic || topic == kShareStateTopic) return "Check the positions of your groups.";
  if (topic == kTransactionsTopic) return "Restart transactional producers, and abort transactions that stay open.";
  if (topic == kSchemasTopic)
    return "Import the missing schemas before their ids are given out again (docs/schemas.md).";
  if (is_state_topic(topic)) return "Check your jobs, rules and panels, and apply the missing ones again.";
  if (is_own_topic(topic)) return "Weir continues without them.";
  return "Produce them again if you can, and check the positions of the topic's groups.";
}

}  // namespace

BrokerLosses::BrokerLosses(Services& node)
    : node_(node),
      started_ms_(node.runtime.wall_now()),
      found_at_start_(log::Losses::decode(node.logs.read_cell(log::Losses::kCell), node.logs.directory_id()).lost) {}

std::vector<service::Loss> BrokerLosses::take() {
  std::vector<service::Loss> out;
  std::vector<replication::RecordLoss> found = node_.replicas.take_losses();
  std::ranges::move(std::exchange(earlier_, {}), std::back_inserter(found));
  for (const replication::RecordLoss& loss : found) {
    if (loss.cause == replication::RecordLoss::Cause::files && !found_at_start_.contains(loss.tp) &&
        node_.quorum.cluster_version().level() < kFieldsLevel) {
      if (std::ranges::count(earlier_, loss.tp, &replication::RecordLoss::tp) == 0) earlier_.push_back(loss);
      continue;
    }
    const replication::PartitionImage* placed = node_.image().partition(loss.tp);
    const bool sole = placed && placed->replicas.size() == 1;
    out.push_back(
        {.kind = "records_lost",
         .subject = loss.tp.topic,
         .source = fmt::format("{}/{}/{}/{}", loss.topic_id.to_string(), loss.tp.partition,
                               static_cast<int>(loss.cause), loss.occasion),
         .mark = loss.offsets.end,
         .count = loss.offsets.end - loss.offsets.from,
         .detail = fmt::format("{} {}{}", cause_of_loss(loss, node_.node_id(), sole), remedy_of_loss(loss.tp.topic),
                               sole ? " More replicas prevent such a loss." : ""),
         .severity = service::Severity::critical,
         .about = {.topic = loss.tp.topic}});
  }
  for (const auto& [key, records] : node_.share_sessions.take_given_up()) {
    const replication::TopicImage* topic = node_.image().topic(key.tp.topic_id);
    if (!topic) continue;
    given_up_ += records;
    out.push_back(
        {.kind = "records_unread",
         .subject = key.group,
         .source = fmt::format("deliveries/{}/{}", node_.node_id(), started_ms_),
         .mark = given_up_,
         .count = records,
         .detail = fmt::format("Records of {}-{} reached share.delivery.count.limit without being accepted, and are "
                               "not delivered again. Find out why its consumers release them or time out. "
                               "A dead-letter topic would keep track of them.",
                               topic->name, key.tp.partition),
         .about = {.topic = topic->name, .group = key.group}});
  }
  node_.share_sessions.letters().add_losses(out);
  return out;
}

}  // namespace weir::broker
