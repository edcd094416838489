#include "tools/cli/demo/group_reader.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "base/util/check.h"
#include "base/wire/messages/consumer_group_heartbeat.h"
#include "base/wire/messages/offset_commit.h"
#include "tools/admin/client/consumer.h"
#include "tools/loadgen/feed.h"

namespace weir::cli::demo {
namespace {

/// A member that speaks the consumer protocol of KIP-848, for one topic.
class GroupReader {
 public:
  GroupReader(client::Client& client, std::string group, std::string topic)
      : client_(client), consumer_(client, {.max_wait_ms = 50}), group_(std::move(group)), topic_(std::move(topic)) {}

  Status read_and_commit() {
    TRY(send_heartbeat());
    if (consumer_.positions().empty()) return {};
    const auto read = consumer_.poll([](const TopicPartition&, const wire::RecordView&) { return true; });
    if (read) return commit();
    if (read.code() == ErrorCode::offset_out_of_range) start_again();
    return read.error();
  }

 private:
  using Heartbeat = wire::ConsumerGroupHeartbeatRequest;

  Status send_heartbeat() {
    Heartbeat request{.group_id = group_, .member_id = group_ + "-1", .member_epoch = epoch_};
    request.rebalance_timeout_ms = 30'000;
    request.subscribed_topic_names = {topic_};
    request.topic_partitions = owned_;
    TRY_ASSIGN(const auto response,
               (client_.call_coordinator<Heartbeat, wire::ConsumerGroupHeartbeatResponse>(group_, request)));
    const Status accepted = client::answered(response.error_code, "a heartbeat");
    if (!accepted) {
      if (!error_is_retriable(accepted.code())) forget_membership();
      return accepted.error();
    }
    epoch_ = response.member_epoch;
    if (response.assignment) owned_ = response.assignment->topic_partitions;
    return follow_assignment();
  }

  void forget_membership() {
    epoch_ = 0;
    owned_.clear();
  }

  /// Somebody has emptied the topic. The next heartbeat assigns the partitions at their new start.
  void start_again() {
    while (!consumer_.positions().empty()) consumer_.unassign(TopicPartition(consumer_.positions().begin()->first));
  }

  Status follow_assignment() {
    TRY_ASSIGN(const auto partitions, client_.partitions_of(topic_));
    for (const TopicPartition& tp : partitions) {
      if (owned_.empty() || std::ranges::count(owned_[0].partitions, tp.partition) == 0) {
        consumer_.unassign(tp);
      } else if (!consumer_.positions().contains(tp)) {
        TRY_ASSIGN(auto starts, client_.list_offsets({tp}, -2));
        consumer_.assign(tp, starts[tp]);
      }
    }
    return {};
  }

  Status commit() {
    wire::OffsetCommitRequest request{
        .group_id = group_, .generation_id_or_member_epoch = epoch_, .member_id = group_ + "-1"};
    auto& topic = request.topics.emplace_back();
    topic.name = topic_;
    for (const auto& [tp, position] : consumer_.positions())
      topic.partitions.push_back({.partition_index = tp.partition, .committed_offset = position.next});
    // Version 9 is the last one with topic names. If the commit is refused, the next heartbeat learns why.
    TRY((client_.call_coordinator<wire::OffsetCommitRequest, wire::OffsetCommitResponse>(group_, request, 9)));
    return {};
  }

  client::Client& client_;
  client::Consumer consumer_;
  const std::string group_, topic_;
  int32_t epoch_ = 0;
  std::vector<Heartbeat::TopicPartitions> owned_;
};

}  // namespace

void read_as_group(const std::string& bootstrap, const std::string& group, const std::string& topic,
                   const std::atomic<bool>& stop) {
  auto client = loadgen::make_client(bootstrap, stop, {.client_id = group});
  CHECK(client, "the demo's nodes have valid addresses");
  GroupReader reader(*client, group, topic);
  while (!stop) {
    if (!reader.read_and_commit()) client->forget_leaders();
    for (int tenth = 0; tenth < 10 && !stop; ++tenth) std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

}  // namespace weir::cli::demo
