#include "base/cluster/era.h"
#include "base/util/flatten.h"
#include "base/util/gather.h"
#include "broker/api/handlers.h"
#include "broker/coordinators/group/copied_offsets.h"
#include "replication/partition/copy.h"

namespace weir::broker {
namespace {

using CopyState = wire::WeirCopyRecordsResponse::Partition;

constexpr Duration kCopyStepTimeout = 10s;
constexpr Duration kUploadWaitMax = 5s, kUploadWaitStep = 20ms;

/// A restore writes as fast as it is answered, and would fill the disk with a topic that only fits into its tier.
void after_uploads(Services& node, const TopicPartition& tp, MonoTime until, const std::function<void()>& then) {
  const replication::Partition* partition = node.replicas.find(tp);
  if (!partition || !partition->awaits_uploads() || node.runtime.now() >= until) return then();
  node.delayed.after(kUploadWaitStep, [&node, tp, until, then] { after_uploads(node, tp, until, then); });
}

CopyState copy_state(Services& node, const TopicPartition& tp, const Status& outcome) {
  replication::Partition* partition = node.replicas.find(tp);
  if (!partition || !partition->leads()) return {wire_code(ErrorCode::not_leader_or_follower)};
  return {wire_code(outcome.code()),
          outcome ? "" : outcome.error().detail,
          partition->copy_mark(),
          partition->leader_epoch(),
          partition->log_start_offset(),
          partition->last_stable_offset(),
          partition->high_watermark(),
          partition->log_end_offset(),
          partition->log().epoch_end(era_of(partition->leader_epoch()) - 1).end_offset};
}

}  // namespace

WEIR_API(WeirCopyRecords, weir_copy_records) {
  Services& node = request.node;
  const Gather response(std::move(reply));
  response->partitions.resize(body.partitions.size());
  std::set<TopicPartition> seen;
  for (size_t i = 0; i < body.partitions.size(); ++i) {
    auto& step = body.partitions[i];
    const TopicPartition tp{step.topic, step.partition};
    CopyState& out = response->partitions[i];
    replication::Partition* partition = node.replicas.find(tp);
    if (!partition || !seen.insert(tp).second) {
      out.error_code = wire_code(partition ? ErrorCode::invalid_request : ErrorCode::not_leader_or_follower);
    } else if (body.mark.empty()) {
      out = copy_state(node, tp,
                       partition->high_watermark_known() ? Status() : Status(ErrorCode::offset_not_available));
      if (const auto highest = partition->log().highest_producer_id()) out.highest_producer_id = *highest;
    } else {
      replication::append_copy(*partition,
                               {body.mark, step.expected_end, step.batches ? flatten(*step.batches) : Buffer(),
                                step.skip_to, step.end_transactions, std::move(step.commit), step.start},
                               node.runtime.wall_now(), kCopyStepTimeout,
                               [&node, tp, i, part = response.part()](const Status& outcome) {
                                 after_uploads(node, tp, node.runtime.now() + kUploadWaitMax, [=, &node] {
                                   part->partitions[i] = copy_state(node, tp, outcome);
                                   part.done();
                                 });
                               });
    }
  }
  response.seal();
}

WEIR_API(WeirCopyOffsets, weir_copy_offsets) {
  with_topic(request, kOffsetsTopic, [request, body = std::move(body), reply = std::move(reply)] {
    commit_copied_offsets(request.node.groups, body, reply);
  });
}

}  // namespace weir::broker
