#include "base/service/loss_tally.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::service {

LossTally::Entry& LossTally::entry_of(const Loss& loss) {
  const std::tuple key(loss.kind, loss.subject, loss.source);
  if (entries_.size() >= kLossesMax && !entries_.contains(key))
    entries_.erase(std::ranges::min_element(entries_, {}, [](const auto& entry) { return entry.second.grown_ms; }));
  return entries_[key];
}

void LossTally::count(Loss loss, WallMillis now) {
  if (loss.count <= 0) return;
  // A trickle has a counter of its own, or it would hide a burst that the ledger has not seen yet.
  if (loss.severity == Severity::info) loss.source += " (few)";
  Entry& entry = entry_of(loss);
  loss.source = entry.loss.mark > 0 ? entry.loss.source : fmt::format("{}/{}/{}", loss.source, node_, now);
  loss.mark = loss.count += entry.loss.count;
  entry = {std::move(loss), now};
}

void LossTally::note(Loss loss, WallMillis now) {
  if (Entry& entry = entry_of(loss); loss.mark > entry.loss.mark) entry = {std::move(loss), now};
}

void LossTally::add_to(std::vector<Loss>& out, WallMillis now) const {
  for (const auto& [key, entry] : entries_)
    if (now - entry.grown_ms < kReportedMs) out.push_back(entry.loss);
}

}  // namespace weir::service
