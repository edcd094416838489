#include "broker/diagnosis/refusals/churn.h"

namespace weir::broker {
namespace {

constexpr Duration kChurnNotedAfter = 30s, kChurnQuiet = 30s;

struct ChurnRule {
  double per_second;  // anything slower is ordinary
  int64_t endless_count;
  Duration endless_time;
};

/// A node remembers a producer for a day, whereas a closed connection leaves nothing behind.
ChurnRule rule_of_churn(Churn::Of of) {
  return of == Churn::Of::producers ? ChurnRule{1, 1000, 30s} : ChurnRule{5, 3000, 90s};
}

}  // namespace

bool Churn::Series::is_endless() const {
  const ChurnRule rule = rule_of_churn(of);
  return count >= rule.endless_count && last - since >= rule.endless_time;
}

void Churn::add(Of of, const auth::Identity& who, const std::string& client_id, MonoTime now) {
  const std::tuple key(of, who.principal, who.host);
  if (series_.size() >= kSeriesMax && !series_.contains(key)) return;
  Series& series = series_.try_emplace(key, Series{of, who}).first->second;
  series.seen = now;
  series.rate.add(1, now);
  if (series.rate.per_second(now) < rule_of_churn(of).per_second) return;
  // Bursts with pauses between them are several scripts, and do not add up.
  if (series.count == 0 || now - series.last > kChurnQuiet / 3) {
    series.count = 0;
    series.since = now;
  }
  ++series.count;
  series.last = now;
  series.client_id = client_id;
}

void Churn::tick(MonoTime now) {
  std::erase_if(series_, [&](const auto& entry) { return now - entry.second.seen > kChurnQuiet; });
}

std::vector<const Churn::Series*> Churn::lasting(MonoTime now) const {
  std::vector<const Series*> out;
  for (const auto& [key, s] : series_) {
    const bool stands_out = s.last - s.since >= kChurnNotedAfter || s.count >= rule_of_churn(s.of).endless_count;
    if (stands_out && now - s.last <= kChurnQuiet) out.push_back(&s);
  }
  return out;
}

}  // namespace weir::broker
