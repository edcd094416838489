#include "replication/partition/fetch_pace.h"

#include <algorithm>

namespace weir::replication {
namespace {

constexpr int kFlowRoundTrips = 4;  // records keep coming if no more pass between them

}  // namespace

MonoTime FetchPace::next_fetch(size_t open, bool has_news) const {
  if (has_news && open < kOpenMax) return kLongAgo;
  if (open == 0) return grace_until_;
  if (!fills_link() || open >= kOpenOnLongLinkMax) return MonoTime::max();
  return sent_at_ + round_trip_ / (has_news ? kReportsPerRoundTrip : kPollsPerRoundTrip);
}

void FetchPace::answered(bool has_records, MonoTime now) {
  grace_until_ = has_records ? now + kGrace : kLongAgo;
  if (!has_records) return;
  const Duration pause_max = kFlowRoundTrips * round_trip_;
  if (now <= records_at_ + pause_max) flows_until_ = now + pause_max;
  records_at_ = now;
}

/// A busy node or a long response makes a link look longer than it is. So the estimate rises slowly, and falls at once.
void FetchPace::measured(Duration round_trip) {
  round_trip = std::max(round_trip, Duration{0});
  round_trip_ = std::min(round_trip, round_trip_ + (round_trip - round_trip_) / 8);
}

}  // namespace weir::replication
