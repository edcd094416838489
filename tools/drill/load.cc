#include "tools/drill/load.h"

#include <algorithm>

namespace weir::drill {

Load::Load(const Target& target, const Stopwatch& watch, int observer_timeout_ms)
    : observer(target, watch, observer_timeout_ms),
      workload(target, watch),
      standard(target, kStandardClient, watch),
      tuned(target, kTunedClient, watch) {
  workload.start();
}

bool Load::healed_since(int64_t ms) const { return observer.whole_since(ms) && workload.acks().all_since() >= ms; }

bool Load::clients_back_since(int64_t ms) const {
  const auto back = [ms](const StandardClient& c) {
    return c.failure() != ErrorCode::none || c.acks().all_since() >= ms;
  };
  return back(standard) && back(tuned);
}

Outages Load::outages(const Round& round, const std::vector<BrokerId>& leaders, int64_t from, int64_t to) const {
  std::vector<bool> led;
  led.reserve(leaders.size());
  for (const BrokerId leader : leaders) led.push_back(std::ranges::count(round.victims, leader) > 0);
  const auto of = [&](const StandardClient& c) {
    return c.failure() == ErrorCode::none ? std::optional(outage_of(c.acks().times(), led, from, to)) : std::nullopt;
  };
  return {outage_of(workload.acks().times(), led, from, to), of(standard), of(tuned)};
}

void Load::draw(Report& report, int64_t now) const {
  const AckTimes acks = workload.acks().times();
  report.changes = observer.changes();
  report.records.acknowledged = workload.acknowledged();
  report.throughput = throughput_of(acks, now, Workload::kBatchRecords);
  const int64_t least_ms = report.throughput.step_ms;  // which bounds their number
  report.stalls = {stalls_of(acks, now, least_ms), stalls_of(standard.acks().times(), now, least_ms),
                   stalls_of(tuned.acks().times(), now, least_ms)};
}

}  // namespace weir::drill
