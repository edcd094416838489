#include "log/partition/compaction_history.h"

#include <algorithm>

#include "log/le_fields.h"

namespace weir::log {

bool CompactionHistory::limit_to(Offset log_end) {
  begun_end = std::min(begun_end, log_end);
  if (std::max(end(), purged_offset) <= log_end) return false;
  std::erase_if(passes, [&](const Pass& pass) { return pass.end > log_end; });
  purged_offset = std::min(purged_offset, log_end);
  return true;
}

bool CompactionHistory::limit_times(WallMillis limit, WallMillis now) {
  bool any = false;
  for (Pass& pass : passes) {
    if (pass.at <= limit) continue;
    pass.at = now;
    any = true;
  }
  return any;
}

void CompactionHistory::add(Pass pass, int64_t delete_retention_ms) {
  constexpr int64_t kIntervals = 7;  // The retention is divided into these, and each keeps two passes at most.
  if (!passes.empty()) pass.at = std::max(pass.at, passes.back().at);
  while (!passes.empty() && passes.back().end >= pass.end) passes.pop_back();
  while (passes.size() > 1 && pass.at - passes[passes.size() - 2].at <= delete_retention_ms / kIntervals)
    passes.pop_back();
  passes.push_back(pass);
  // Among the passes that are old enough, only the newest is needed.
  while (passes.size() > 1 && pass.at - passes[1].at >= delete_retention_ms) passes.erase(passes.begin());
}

Offset CompactionHistory::tombstones_below(WallMillis now, int64_t delete_retention_ms) const {
  Offset below = 0;
  for (const Pass& pass : passes) {
    if (now - pass.at >= delete_retention_ms) below = pass.end;
  }
  return below;
}

std::vector<uint8_t> CompactionHistory::encode() const {
  std::vector<uint8_t> out;
  for (const Pass& pass : passes) {
    put(out, pass.end);
    put(out, pass.at);
  }
  put(out, purged_offset);
  return out;
}

CompactionHistory CompactionHistory::decode(ConstBytes bytes) {
  CompactionHistory out;
  FieldReader fields{bytes};
  while (fields.left.size() >= 2 * sizeof(int64_t)) {
    const auto end = fields.take<int64_t>();
    out.passes.push_back({end, fields.take<int64_t>()});
  }
  // Release 0.1.1 does not store it, and may have purged anything that it has compacted.
  out.purged_offset = fields.left.empty() ? out.end() : fields.take<Offset>();
  return out;
}

}  // namespace weir::log
