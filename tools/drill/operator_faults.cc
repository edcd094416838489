#include "tools/drill/operator_faults.h"

#include <fmt/format.h>

namespace weir::drill {

void OperatorFaults::follow() {
  using Change = FaultWatch::Change;
  Observer& observer = load_.observer;
  const int64_t now = watch_.ms(), since = faults_.troubled_ms();
  const bool silent = is_silent(), healed = load_.healed_since(since) && load_.clients_back_since(since);
  // A node that is cut off from the others may still say that all is well.
  if (silent && now - moved_on_ms_ >= 1000) {
    moved_on_ms_ = now;
    observer.move_on();
  }
  const std::vector<LeaderChange> changes = observer.changes();
  const Change change = faults_.step({observer.leaders(), observer.trouble(), silent, healed}, now);
  for (const TimelineLine& line : lines_of(std::span(changes).subspan(told_changes_))) say_at(line.at_ms, line.text);
  told_changes_ = changes.size();
  if (change == Change::began) rounds_.push_back({.begin_ms = begin_of_fault(now)});
  if (change == Change::began || change == Change::grew) {
    rounds_.back().victims = faults_.victims();
    rounds_.back().fault = faults_.fault();
    say_at(now, faults_.fault());
  } else if (change == Change::ended) {
    rounds_.back().end_ms = rounds_.back().healed_ms = now;
    measure();
    say_at(now, "every replica is in sync again");
  }
}

void OperatorFaults::measure() {
  Round& round = rounds_.back();
  // A short outage may be over by the time the metadata shows the fault.
  round.outages = load_.outages(round, faults_.leaders_before(), round.begin_ms - 300, watch_.ms());
}

/// A node that hangs stops the acknowledgements well before the cluster reports it.
int64_t OperatorFaults::begin_of_fault(int64_t now) const {
  int64_t longest = 0;
  for (const std::vector<int64_t>& acks : load_.workload.acks().times())
    longest = std::max(longest, longest_silence(acks, now - 300, now));
  return std::max(now - longest, rounds_.empty() ? 0 : rounds_.back().healed_ms.value_or(0));
}

void OperatorFaults::say_at(int64_t ms, const std::string& text) const {
  say_(fmt::format("  {:>7.2f}  {}", static_cast<double>(ms) / 1000, text));
}

}  // namespace weir::drill
