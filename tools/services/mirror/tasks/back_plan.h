#pragma once
#include "tools/admin/copy/review.h"
#include "tools/admin/manage/topics.h"
#include "tools/admin/manage/transactions.h"
#include "tools/services/mirror/tasks/back_facts.h"

/// Decides what the way back does, and what speaks against it. No I/O.
namespace weir::mirror {

/// What the source needs before it can take the records.
struct BackPlan {
  std::vector<manage::NewTopic> topics{};
  std::map<std::string, int32_t> partitions{};    // the new totals
  std::map<std::string, int64_t> batch_limits{};  // the new values of max.message.bytes
};

BackPlan plan_back(const BackFacts& facts, copy::Review& review);
/// For the transactions that are still open here when the applications have stopped.
void review_aborts(const std::vector<manage::Transaction>& open, copy::Review& review);

/// The request for a topic that was created here.
manage::NewTopic topic_for_source(const std::string& name, const copy::Topic& here, int32_t replicas);
SizeLimit size_limit_of(const copy::Topic& there);
/// How many replicas must be in sync before the source takes a write.
int64_t replicas_needed(const BackFacts::Source& source, const copy::Topic& there, int32_t replicas);
/// Whether the topic is compacted, and its cleaner may have removed tombstones that were written after the cut.
bool tombstones_may_have_expired(const copy::Topic& here, WallMillis cut_ms, WallMillis now);

}  // namespace weir::mirror
