#include "broker/fetch/session_reads.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"
#include "broker/fetch/fetch_op.h"

namespace weir::broker {

SessionReads::Outcome SessionReads::take(const Order& order) {
  if (Outcome outcome = take_arrived(order)) return outcome;
  const uint64_t number = ++reads_;
  const Offset from = order.at.fetch_offset;
  auto done = [session = session_.weak_from_this(), number](Outcome outcome) {
    if (const auto alive = session.lock()) alive->reads.on_read(number, std::move(outcome));
  };
  order.partition.read(from, order.grant.max_bytes, order.grant.whole_first, order.isolation,
                       order.node.guard(std::move(done)), order.reader);
  if (at_once_) return std::exchange(at_once_, std::nullopt);
  under_way_.push_back({number, &order.at, from, order.isolation, order.grant,
                        session_.plan.began_read(order.at, order.offer, order.grant)});
  return std::nullopt;
}

/// The fetch that takes a read may have other limits than the one that began it.
SessionReads::Outcome SessionReads::take_arrived(const Order& order) {
  if (!has_arrived(order.at)) return std::nullopt;
  Outcome outcome = std::exchange(arrived_, std::nullopt);
  if (!*outcome) return outcome;
  const auto covers = [](const FetchPlan::Grant& larger, const FetchPlan::Grant& smaller) {
    return larger.max_bytes >= smaller.max_bytes && (larger.whole_first || !smaller.whole_first);
  };
  const size_t bytes = chain_size((*outcome)->batches);
  const bool is_right = bytes == 0 ? covers(ended_.grant, order.grant)
                                   : bytes <= order.grant.max_bytes || covers(order.grant, ended_.grant);
  if (!is_right || order.isolation != ended_.isolation) return std::nullopt;
  return outcome;
}

void SessionReads::on_read(uint64_t number, Outcome outcome) {
  const auto read = std::ranges::find(under_way_, number, &Read::number);
  if (read == under_way_.end()) {
    CHECK(number == reads_ && !at_once_, "a read that is not under way ends within its call", number, reads_);
    at_once_ = std::move(outcome);
    return;
  }
  ended_ = *read;
  under_way_.erase(read);
  session_.plan.read_ended(ended_.at, ended_.reservation);
  if (ended_.at == nullptr || ended_.at->fetch_offset != ended_.from || outcome->code() == ErrorCode::cancelled)
    ended_.at = nullptr;
  arrived_ = std::move(outcome);
  if (!session_.fetches.empty()) session_.fetches.front()->shared_from_this()->resume();
  arrived_.reset();
}

void SessionReads::forget(const SessionPartition& p) {
  if (ended_.at == &p) ended_.at = nullptr;
  for (Read& read : under_way_)
    if (read.at == &p) read.at = nullptr;
}

}  // namespace weir::broker
