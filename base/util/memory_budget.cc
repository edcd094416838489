#include "base/util/memory_budget.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/util/check.h"

namespace weir {
namespace {

struct PartRule {
  std::string_view name;
  int tier;             // higher tiers give way first
  int64_t divisor;      // the part never gets more than the figure divided by this
  int64_t floor_bytes;  // with a figure of at least kSmallFigure, and in proportion below that
};
constexpr std::array<PartRule, kMemoryParts.size()> kPartRules = {{
    {"requests", 0, 8, 2 << 20},
    {"responses", 0, 8, 2 << 20},
    {"peer_responses", 0, 16, 2 << 20},
    {"job_reads", 0, 8, 2 << 20},
    {"tail_cache", 1, 2, 4 << 20},
    {"transfers", 1, 4, 32 << 20},  // whole objects, which take the fewest requests
    {"log_reads", 2, 8, 4 << 20},
    {"samples", 2, 2, 16 << 20},
    {"spare_records", 3, 2, 0},
}};
constexpr int kTiers = 3;  // that share the room
constexpr int64_t kSmallFigure = 256 << 20, kReserveBytesMin = 16 << 20;

const PartRule& rule_of(MemoryPart part) { return kPartRules[static_cast<size_t>(part)]; }

/// `bytes` × `have` / `want`, but no more than `bytes`.
int64_t in_proportion(int64_t bytes, int64_t have, int64_t want) {
  return have >= want ? bytes : static_cast<int64_t>(static_cast<__int128_t>(bytes) * have / want);
}

}  // namespace

std::string_view memory_part_name(MemoryPart part) { return rule_of(part).name; }

int64_t PartBytes::sum() const { return std::accumulate(bytes_.begin(), bytes_.end(), int64_t{0}); }

MemoryBudget::MemoryBudget(int64_t figure, const PartBytes& caps)
    : figure_(std::min(figure, kUnlimited)),
      usable_(figure_ - std::min(std::max(kReserveBytesMin, figure_ / 32), figure_ / 4)),
      caps_(caps) {
  for (const MemoryPart part : kMemoryParts) {
    ceilings_[part] = std::min(caps[part], figure_ / rule_of(part).divisor);
    floors_[part] = std::min(ceilings_[part], in_proportion(rule_of(part).floor_bytes, figure_, kSmallFigure));
  }
}

/// What the parts may hold together. A quarter of what the others leave is not given out: each part may exceed its
/// limit by a request or a batch, and parts that share a buffer count it twice.
int64_t MemoryBudget::room(int64_t resident, const PartBytes& used) const {
  int64_t of_others = resident;
  for (const MemoryPart part : kMemoryParts) of_others -= std::min(used[part], ceilings_[part]);
  return std::clamp<int64_t>(usable_ - of_others, 0, usable_) / 4 * 3;
}

PartBytes MemoryBudget::limits(int64_t resident, const PartBytes& used, int64_t offered) const {
  PartBytes out = floors_;
  int64_t left = std::max<int64_t>(room(resident, used) - floors_.sum(), 0);
  for (int tier = 0; tier < kTiers; ++tier) {
    PartBytes wanted;
    for (const MemoryPart part : kMemoryParts)
      if (rule_of(part).tier == tier) wanted[part] = ceilings_[part] - floors_[part];
    const int64_t all = wanted.sum();
    for (const MemoryPart part : kMemoryParts) out[part] += in_proportion(wanted[part], left, all);
    left -= std::min(left, all);
  }
  constexpr MemoryPart kSpare = MemoryPart::spare_records;
  const int64_t unused = std::min(spare_below() - resident, offered - figure_ / 4);
  out[kSpare] = std::clamp<int64_t>(used[kSpare] + unused, 0, ceilings_[kSpare]);
  return out;
}

void MemoryBudget::check_invariants(int64_t resident, const PartBytes& used, int64_t offered) const {
  PartBytes now = limits(resident, used, offered);
  const int64_t spare = std::exchange(now[MemoryPart::spare_records], 0);
  CHECK(spare <= figure_ / 2, "spare records get more than half", spare);
  CHECK(spare == 0 || !is_tight(resident - used[MemoryPart::spare_records] + spare), "spare records leave too little",
        spare);
  CHECK(now.sum() <= std::max(room(resident, used), floors_.sum()), "the parts get more than is left", now.sum());
  CHECK(now.sum() <= usable_, "the parts get more than the node has", now.sum(), usable_);
  for (const MemoryPart part : kMemoryParts) {
    CHECK(now[part] >= floors_[part], "a part gets less than its floor", now[part]);
    CHECK(now[part] <= ceilings_[part], "a part gets more than its ceiling", now[part]);
    if (now[part] == ceilings_[part]) continue;
    for (const MemoryPart later : kMemoryParts)
      if (rule_of(later).tier > rule_of(part).tier)
        CHECK(now[later] == floors_[later], "a part gives way before a cache has", now[part], now[later]);
  }
}

}  // namespace weir
