#include "replication/partition/fetch_credit.h"

#include "base/cluster/flow_limits.h"
#include "base/util/check.h"

namespace weir::replication {
namespace {

size_t credit_left(size_t limit, size_t used) { return limit - std::min(limit, used); }

void add_credit(FetchCredit::Bytes& to, const FetchCredit::Bytes& bytes) {
  to.all += bytes.all;
  to.backlog += bytes.backlog;
}

void return_credit(FetchCredit::Bytes& from, const FetchCredit::Bytes& bytes) {
  CHECK(from.all >= bytes.all && from.backlog >= bytes.backlog, "credit returns once", from.all, bytes.all);
  from.all -= bytes.all;
  from.backlog -= bytes.backlog;
}

double paced_rate(const FetchCredit::Limits& limits) { return flow::kPace * static_cast<double>(limits.link_rate); }

}  // namespace

MonoTime FetchCredit::paced_until(const Limits& limits) const {
  if (limits.link_rate == 0) return asked_at_;
  return asked_at_ + Duration(static_cast<int64_t>(1e9 * ahead_bytes_ / paced_rate(limits)));
}

FetchCredit::Bytes FetchCredit::available(const Limits& limits, MonoTime now) const {
  const bool is_paced = limits.link_rate > 0;
  const size_t request_bytes = std::max<size_t>(limits.request_bytes, 1);
  // Paced requests need no window, until the link suddenly gets slower.
  size_t free = std::min(credit_left((is_paced ? 2 : 1) * limits.link_bytes, asked_.all),
                         credit_left(limits.share, unwritten_.all + asked_.all));
  // A backlog only gets what others leave of the disk, so it needs no limit there.
  if (unwritten_.backlog == 0) free = std::min(free, credit_left(limits.disk_bytes, unwritten_.all + asked_.all));
  if (free == 0 || (is_paced && now < paced_until(limits))) return {};
  const size_t part = (std::min(free, limits.link_bytes) + limits.parts - 1) / limits.parts;
  const size_t all = std::min(request_bytes, std::max(part, batch_bytes_));
  // Half of the share is always left for the partitions in sync.
  const size_t window = limits.share / 2;
  const size_t portion = std::max<size_t>(std::min({request_bytes, limits.link_bytes, window}) / 2, 1);
  const bool has_portion = asked_.backlog <= portion && unwritten_.backlog + asked_.backlog + portion <= window;
  return {all, has_portion ? std::min(portion, all) : 0};
}

MonoTime FetchCredit::unused_from(const Limits& limits, MonoTime now) const {
  const bool is_paced = limits.link_rate > 0;
  const MonoTime from = std::max(now, paced_until(limits));
  const Bytes free = available(limits, from);
  const bool is_wanted = asked_.all == 0 || (is_paced && leader_has_more_);
  return (is_wanted && free.all > 0) || (asked_.backlog == 0 && free.backlog > 0) ? from : MonoTime::max();
}

void FetchCredit::asked(const Bytes& bytes, const Limits& limits, MonoTime now) {
  add_credit(asked_, bytes);
  // Credit that a response has not used may still be given a moment later.
  const std::chrono::duration<double> ahead = std::max(paced_until(limits) - now, -flow::kLink.queue_time);
  ahead_bytes_ = paced_rate(limits) * ahead.count() + static_cast<double>(bytes.all);
  asked_at_ = now;
}

void FetchCredit::answered(const Bytes& bytes, size_t record_bytes) {
  return_credit(asked_, bytes);
  ahead_bytes_ += static_cast<double>(record_bytes) - static_cast<double>(bytes.all);
  if (bytes.all > 0) leader_has_more_ = 2 * record_bytes > bytes.all;
}

void FetchCredit::received(const Bytes& bytes) { add_credit(unwritten_, bytes); }
void FetchCredit::written(const Bytes& bytes) { return_credit(unwritten_, bytes); }

}  // namespace weir::replication
