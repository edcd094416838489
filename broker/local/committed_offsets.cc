#include <numeric>

#include "broker/context/internal_topics.h"
#include "broker/coordinators/offsets/offset_requests.h"
#include "broker/local/partition_client.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

Result<std::vector<Offset>> committed_in(const wire::OffsetFetchResponse& response, size_t partitions) {
  if (response.error_code != 0) return static_cast<ErrorCode>(response.error_code);
  std::vector<Offset> out(partitions, kNoOffset);
  for (const auto& topic : response.topics) {
    for (const auto& p : topic.partitions) {
      if (p.error_code != 0) return static_cast<ErrorCode>(p.error_code);
      if (const auto index = static_cast<size_t>(p.partition_index); index < partitions)
        out[index] = p.committed_offset;
    }
  }
  return out;
}

}  // namespace

void PartitionClient::committed(const std::string& group, const std::string& topic,
                                std::function<void(Result<std::vector<Offset>>)> done) {
  constexpr int16_t kOneGroupByNames = 7;
  const replication::TopicImage* image = node_.image().topic(topic);
  if (!image) return done(ErrorCode::unknown_topic_or_partition);
  const size_t partitions = image->partitions.size();
  if (!node_.image().topic(kOffsetsTopic)) return done(std::vector<Offset>(partitions, kNoOffset));
  const BrokerId coordinator = coordinator_of(node_.image(), kOffsetsTopic, group);
  if (coordinator == kNoBroker) return done(ErrorCode::coordinator_not_available);

  wire::OffsetFetchRequest request{.group_id = group, .require_stable = true};
  std::vector<PartitionId> numbers(partitions);
  std::iota(numbers.begin(), numbers.end(), 0);
  request.topics->push_back({topic, std::move(numbers)});
  const auto take = lifetime_.guard([partitions, done = std::move(done)](const Result<wire::OffsetFetchResponse>& r) {
    r ? done(committed_in(*r, partitions)) : done(ErrorCode::coordinator_not_available);
  });
  if (coordinator == node_.node_id()) return fetch_offsets(node_.groups, request, kOneGroupByNames, take);
  replication::call<wire::OffsetFetchResponse>(node_.peers, coordinator, replication::Lane::call, request,
                                               kOneGroupByNames, std::chrono::seconds(10), take);
}

}  // namespace weir::broker
