#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/copy_mark.h"
#include "base/wire/messages/weir_copy.h"
#include "tools/admin/client/client.h"

/// Makes copies in a Weir cluster: topics with a mark, which take records at their own offsets and refuse other writes.
/// All calls need Alter on the cluster, and retry as the client does. Errors of all: unsupported_version for Kafka;
/// policy_violation if a topic lacks the mark.
namespace weir::copy {

struct NewCopy {
  std::string name;
  Uuid id;  // the source's; the copy gets another if it is zero, in use, or was deleted here
  int32_t partitions = 1;
  int16_t replication_factor = -1;
  std::map<std::string, std::string> settings{};  // a mark among them is dropped
};
/// Creates the topics with the mark. One that has this mark already only gets the partitions that it lacks. Returns,
/// for each, its id here or its error: topic_already_exists if it exists without this mark, or another of CreateTopics.
Result<std::vector<Result<Uuid>>> begin_copies(client::Client& client, const std::string& mark,
                                               const std::vector<NewCopy>& topics);

/// Marks existing topics, all or none, and returns when their leaders refuse writes. Under `back:`, transactions that
/// are open can still end. Errors: unknown_topic_or_partition; policy_violation if one has neither `mark` nor
/// `replaces`.
Status mark_copies(client::Client& client, const std::string& mark, const std::vector<std::string>& topics,
                   const std::string& replaces = "");

/// The highest numbers that the source is known to have used. Producers that the copies remember count in any case.
struct SourceNumbers {
  ProducerId producer_id = kNoProducerId;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};
/// Makes the topics writable, all or none, and returns when the nodes that can be reached know it. Topics without a
/// mark are left alone, and the list may be empty. Unless the mark is `back:`, they enter a new era, transactions that
/// are still open are aborted, and new producers get ids above the source's. At most 100,000 partitions.
Status release_copies(client::Client& client, const std::string& mark, const std::vector<std::string>& topics,
                      SourceNumbers source = {});

/// What the metadata remembers of deleted, restored and damaged topics (replication/metadata/history.h). Unset if the
/// user lacks the right.
Result<std::optional<std::vector<wire::TopicHistory>>> read_histories(client::Client& client);

/// The fields are those of replication::CopyStep (replication/partition/copy.h).
using CopyStep = wire::WeirCopyRecordsRequest::Partition;
using CopyState = wire::WeirCopyRecordsResponse::Partition;
/// What the leaders know of these partitions, marked or not, in their order.
Result<std::vector<CopyState>> copy_states(client::Client& client, const std::vector<TopicPartition>& partitions);
/// Takes at most one step for each partition, with one request to each leader at the same time. Returns the states once
/// all is committed. After a failover it sends what is missing. Errors: offset_out_of_range if a log does not end at
/// `expected_end`, and the others of replication::append_copy.
Result<std::vector<CopyState>> write_copies(client::Client& client, const std::string& mark,
                                            std::vector<CopyStep> steps);

/// An offset of a marked topic, for a group with or without members. It does not expire under the mark. One that a
/// consumer has committed here stays instead, if it is not lower or if a member subscribes to its topic.
using CopiedOffset = wire::WeirCopyOffsetsRequest::Entry;

}  // namespace weir::copy
