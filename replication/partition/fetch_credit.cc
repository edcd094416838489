#include "replication/partition/fetch_credit.h"

#include "base/util/check.h"

namespace weir::replication {
namespace {

constexpr size_t kFullRequestsMax = 4;  // open requests ask for no more, however many they are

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

}  // namespace

/// Half of the share is always left for the partitions in sync.
size_t FetchCredit::backlog_window(const Limits& limits) const { return std::min(backlog_window_, limits.share / 2); }

FetchCredit::Bytes FetchCredit::available(const Limits& limits) const {
  const size_t request_bytes = std::max<size_t>(limits.request_bytes, 1);
  const size_t free = std::min(credit_left(limits.share, unwritten_.all + asked_.all),
                               credit_left(kFullRequestsMax * request_bytes, asked_.all));
  const size_t all = std::min(request_bytes, (free + limits.parts - 1) / limits.parts);
  const size_t window = backlog_window(limits);
  const size_t portion = std::max<size_t>(std::min(request_bytes, window) / 2, 1);
  // However little a request asks for, it gets a whole batch. So the portions are not divided any further.
  const bool has_portion = asked_.backlog <= portion && unwritten_.backlog + asked_.backlog + portion <= window;
  return {all, has_portion ? std::min(portion, all) : 0};
}

bool FetchCredit::is_unused(const Limits& limits) const {
  const Bytes free = available(limits);
  return (asked_.all == 0 && free.all > 0) || (asked_.backlog == 0 && free.backlog > 0);
}

void FetchCredit::asked(const Bytes& bytes) { add_credit(asked_, bytes); }
void FetchCredit::answered(const Bytes& bytes) { return_credit(asked_, bytes); }
void FetchCredit::received(const Bytes& bytes) { add_credit(unwritten_, bytes); }

void FetchCredit::written(const Bytes& bytes, Duration took, const Limits& limits) {
  return_credit(unwritten_, bytes);
  if (bytes.backlog == 0) return;
  const size_t window = backlog_window(limits);
  backlog_window_ = std::max(took <= kBacklogTime ? window + bytes.backlog : credit_left(window, bytes.backlog / 2),
                             kBacklogBytesMin);
}

}  // namespace weir::replication
