#include "tools/drill/fault_watch.h"

#include <utility>

#include <fmt/ranges.h>

namespace weir::drill {

FaultWatch::Change FaultWatch::step(const Signs& signs, int64_t now) {
  const bool troubled = signs.trouble.any() || signs.silent;
  if (calm_leaders_.empty() || (!troubled && !in_fault_)) calm_leaders_ = signs.leaders;
  if (!troubled) {
    if (!in_fault_ || !signs.healed) return Change::none;
    in_fault_ = false;
    calm_leaders_ = signs.leaders;
    return Change::ended;
  }
  const bool began = !std::exchange(in_fault_, true);
  if (began) {
    leaders_ = calm_leaders_;
    victims_.clear();
    unreachable_ = false;
  }
  const std::string before = fault();
  troubled_ms_ = now;
  victims_.insert(signs.trouble.missing.begin(), signs.trouble.missing.end());
  unreachable_ = unreachable_ || signs.trouble.unreachable;
  return began ? Change::began : fault() != before ? Change::grew : Change::none;
}

std::string FaultWatch::fault() const {
  if (unreachable_) return "no node responds";
  if (victims_.empty()) return "acknowledgements stop";
  if (victims_.size() == 1) return fmt::format("node {} drops out", *victims_.begin());
  return fmt::format("nodes {} drop out", fmt::join(victims_, ", "));
}

}  // namespace weir::drill
