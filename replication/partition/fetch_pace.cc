#include "replication/partition/fetch_pace.h"

namespace weir::replication {

MonoTime FetchPace::next_fetch(size_t open, bool has_news) const {
  const size_t on_long_link = 3 * size_t{flow::kPollsPerRoundTrip};
  // A link that is the limit delays responses as a long one does.
  if (has_news && open < (link_.is_saturated(sent_at_) ? on_long_link : flow::kOpenFetchesMax)) return kLongAgo;
  if (open == 0) return grace_until_;
  if (!fills_link() || open >= on_long_link) return MonoTime::max();
  return sent_at_ + link_.latency() / flow::kPollsPerRoundTrip / (has_news ? 2 : 1);
}

void FetchPace::answered(bool has_records, MonoTime now) {
  grace_until_ = has_records ? now + flow::kFetchGrace : kLongAgo;
  if (!has_records) return;
  const Duration pause_max = flow::kOpenFetchesMax * link_.latency();
  if (now <= records_at_ + pause_max) flows_until_ = now + pause_max;
  records_at_ = now;
}

}  // namespace weir::replication
