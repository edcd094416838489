#include "broker/diagnosis/losses/broker_losses.h"

#include <algorithm>
#include <optional>
#include <sstream>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "broker/coordinators/share/share_sessions.h"
#include "broker/setup/log_dir.h"
#include "log/losses.h"
#include "log/returned.h"

namespace weir::broker {
namespace {

constexpr const char* kRecordsLost = "records_lost";
constexpr Duration kRepeatLossesFor = 60s;

std::string source_of_loss(const replication::RecordLoss& loss) {
  return fmt::format("{}/{}/{}/{}", loss.topic_id.to_string(), loss.tp.partition, static_cast<int>(loss.cause),
                     loss.occasion);
}

std::optional<replication::RecordLoss> loss_of_source(const std::string& topic, const LossAccount::Source& source) {
  std::string fields = source.name;
  std::ranges::replace(fields, '/', ' ');
  std::istringstream in(fields);
  replication::RecordLoss loss{.tp = {topic, 0}, .offsets = {source.mark - source.total, source.mark}};
  std::string id;
  int cause = 0;
  in >> id >> loss.tp.partition >> cause >> loss.occasion;
  const auto topic_id = Uuid::parse(id);
  if (!in || !topic_id) return std::nullopt;
  loss.topic_id = *topic_id;
  loss.cause = static_cast<replication::RecordLoss::Cause>(cause);
  return loss;
}

std::string cause_of_loss(const replication::RecordLoss& loss, BrokerId node, const std::string& log_dir, bool sole) {
  using Cause = replication::RecordLoss::Cause;
  const std::string offsets = loss.offsets.end - loss.offsets.from == 1
                                  ? fmt::format("The contents of offset {} of partition {}", loss.offsets.from,
                                                loss.tp.partition)
                                  : fmt::format("Offsets {} to {} of partition {}", loss.offsets.from,
                                                loss.offsets.end - 1, loss.tp.partition);
  switch (loss.cause) {
    case Cause::files:
      return fmt::format(
          "{} are missing on the disk of node {}, and no other replica has them. New records reuse these offsets. "
          "If the files were only moved and the partition still ends at offset {}, stop the node and put them back "
          "into {}/{}. Never overwrite a file that has records. After new writes, read the files with `weir dump`.",
          offsets, node, loss.offsets.from, log_dir, loss.tp.to_string());
    case Cause::truncated:
      return fmt::format(
          "{} are missing on its new leader. Node {} has set them aside in a directory *-stray, which `weir dump` "
          "reads.",
          offsets, node);
    case Cause::damage:
      return fmt::format("{} are damaged or missing on the disk of node {}, and no other replica has them.", offsets,
                         node);
    case Cause::store:
      return fmt::format(
          "{} were found missing or damaged in the store, and their readers wait until they are back. If the bucket "
          "has a rule that expires objects, remove it. Put the objects back, and acknowledge this loss once the "
          "records can be read. Only if they are gone for good, let the readers pass with "
          "`weir topic truncate {} --partition {} --before-offset {}`, which also deletes all earlier records.",
          offsets, loss.tp.topic, loss.tp.partition, loss.offsets.end);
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
    return "Import the missing schemas before their ids are given out again (docs/use/schemas.md).";
  if (is_state_topic(topic)) return "Check your jobs, rules and panels, and apply the missing ones again.";
  if (is_own_topic(topic)) return "Weir continues without them.";
  return "Produce them again if you can, and check the positions of the topic's groups.";
}

}  // namespace

BrokerLosses::BrokerLosses(Services& node) : node_(node), started_ms_(node.runtime.wall_now()) {}

bool BrokerLosses::serves_again(const replication::RecordLoss& loss) const {
  using Cause = replication::RecordLoss::Cause;
  replication::Partition* replica = node_.replicas.find(loss.topic_id, loss.tp.partition);
  if (!replica || !replica->leads() || replica->high_watermark() < loss.offsets.end) return false;
  if (loss.cause == Cause::damage)
    return !replica->log().damaged() && replica->local_start_offset() <= loss.offsets.from;
  const auto returned = log::Returned::decode(node_.logs.read_cell(log::Returned::cell(loss.tp)));
  return loss.cause == Cause::files && returned && returned->loss.epoch == loss.occasion &&
         returned->loss.end_offset == loss.offsets.end;
}

bool BrokerLosses::withdraw_returned(LossAccount& account) const {
  if (account.kind != kRecordsLost) return false;
  bool any = false;
  for (LossAccount::Source& source : account.sources) {
    if (source.mark == LossAccount::kWithdrawn) continue;
    if (const auto loss = loss_of_source(account.subject, source); !loss || !serves_again(*loss)) continue;
    source.withdraw();
    any = true;
  }
  return any;
}

std::vector<service::Loss> BrokerLosses::take() {
  std::vector<service::Loss> out;
  std::vector<replication::RecordLoss> found = node_.replicas.take_losses();
  const MonoTime now = node_.runtime.now();
  std::erase_if(recent_, [&](const auto& e) { return now - e.first > kRepeatLossesFor || serves_again(e.second); });
  const size_t news = found.size();
  for (const auto& [at, loss] : recent_)
    if (const replication::Partition* replica = node_.replicas.find(loss.tp); replica && replica->leads())
      found.push_back(loss);
  for (size_t i = 0; i < found.size(); ++i) {
    const replication::RecordLoss& loss = found[i];
    if (i < news && !loss.offsets.empty()) recent_.emplace_back(now, loss);
    const replication::PartitionImage* placed = node_.image().partition(loss.tp);
    const bool sole = placed && placed->replicas.size() == 1 && loss.cause != replication::RecordLoss::Cause::store;
    out.push_back(
        {.kind = kRecordsLost,
         .subject = loss.tp.topic,
         .source = source_of_loss(loss),
         .mark = loss.offsets.end,
         .count = loss.offsets.end - loss.offsets.from,
         .detail = fmt::format("{} {}{}", cause_of_loss(loss, node_.node_id(), log_dir_of(node_.config), sole),
                               remedy_of_loss(loss.tp.topic), sole ? " More replicas prevent such a loss." : ""),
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
         .source = fmt::format("{}/{}/deliveries/{}/{}", topic->id.to_string(), key.tp.partition, node_.node_id(),
                               started_ms_),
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
