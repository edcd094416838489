#include "log/partition/log_contents.h"

#include <algorithm>
#include <ranges>

#include "base/util/check.h"
#include "log/checksum.h"

namespace weir::log {

size_t LogContents::segment_of(Offset offset) const {
  auto above = std::upper_bound(segments.begin(), segments.end(), offset,
                                [](Offset o, const SegmentPtr& s) { return o < s->base; });
  CHECK(above != segments.begin(), "an offset below the log", offset, segments.front()->base);
  return static_cast<size_t>(above - segments.begin()) - 1;
}

std::vector<AbortedTxn> LogContents::aborted_txns(Offset from, Offset up_to) const {
  std::vector<AbortedTxn> out;
  auto first = std::partition_point(aborted.begin(), aborted.end(),
                                    [&](const AbortedTxnEntry& e) { return e.last_offset < from; });
  for (; first != aborted.end(); ++first) {
    if (first->first_offset < up_to) out.push_back({first->producer_id, first->first_offset, first->last_offset});
    if (first->last_stable_offset >= up_to) break;  // all later transactions began above that offset
  }
  std::sort(out.begin(), out.end(),
            [](const AbortedTxn& a, const AbortedTxn& b) { return a.first_offset < b.first_offset; });
  return out;
}

std::span<const AbortedTxnEntry> LogContents::aborted_between(Offset from, Offset end) const {
  const auto first = std::ranges::lower_bound(aborted, from, {}, &AbortedTxnEntry::last_offset);
  return {first, std::ranges::lower_bound(first, aborted.end(), end, {}, &AbortedTxnEntry::last_offset)};
}

std::optional<AbortedDigest> LogContents::aborted_digest(Offset from, Offset end) const {
  static_assert(std::has_unique_object_representations_v<AbortedTxnEntry>);
  const auto entries = aborted_between(from, end);
  if (entries.empty()) return std::nullopt;
  return AbortedDigest{from, end, xxh3({reinterpret_cast<const uint8_t*>(entries.data()), entries.size_bytes()})};
}

uint64_t LogContents::size_bytes() const {
  uint64_t n = 0;
  for (const auto& s : segments) n += s->size;
  return n;
}

uint64_t LogContents::bytes_from(Offset offset) const {
  uint64_t bytes = 0;
  for (const SegmentPtr& s : std::views::reverse(segments)) {
    if (s->base >= offset) {
      bytes += s->size;
      continue;
    }
    if (offset >= s->end || !s->indexes_loaded) break;
    const FilePos before = s->index.lookup(offset).value();
    const auto next = s->index.cut(before, before, INT64_MAX);
    return next ? bytes + s->size - next->pos : bytes;
  }
  return bytes;
}

void LogContents::check_invariants() const {
  CHECK(!segments.empty(), "a log without a segment");
  CHECK(start <= end(), "log start above log end", start, end());
  CHECK(segments.front()->base <= start, "log start below the first segment", segments.front()->base, start);
  for (size_t i = 0; i < segments.size(); ++i) {
    segments[i]->check_invariants();
    if (i > 0) CHECK(segments[i - 1]->end <= segments[i]->base, "segments overlap", i);
    CHECK(segments[i]->sealed == (i + 1 < segments.size()), "only the last segment is open", i);
  }
  tail.check_invariants();
  epochs.check_invariants();
  producers.check_invariants();
}

}  // namespace weir::log
