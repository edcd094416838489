#include "tools/services/mirror/logs/verify_partition.h"

#include <algorithm>
#include <map>

#include "base/util/crc32c.h"

namespace weir::mirror {
namespace {

constexpr const char* kOnlyAtSource = "the source's record is missing here";
constexpr const char* kOnlyHere = "there is a record here that the source does not have";

bool same_bytes(const std::optional<ConstBytes>& a, const std::optional<ConstBytes>& b) {
  return a && b ? as_string(*a) == as_string(*b) : a.has_value() == b.has_value();
}

class LogComparer {
 public:
  LogComparer(SideLog& source, SideLog& here, Offset from, Offset end, const Allowances& allowances)
      : source_{source}, here_{here}, from_(from), end_(end), allowances_(allowances) {}

  Result<Comparison> run() {
    LogCursor theirs(source_.log, from_, end_), ours(here_.log, from_, end_);
    TRY(theirs.next_record());
    TRY(ours.next_record());
    for (Offset at = 0; (at = std::min(theirs.offset(), ours.offset())) < (out_.first ? out_.first->offset : end_);) {
      source_.start = std::max(source_.start, theirs.log_start());
      here_.start = std::max(here_.start, ours.log_start());
      const bool at_source = theirs.offset() == at, is_here = ours.offset() == at;
      if (at_source && is_here)
        compare(theirs, ours);
      else
        TRY(explain_absence(at_source ? theirs : ours, at_source));
      if (at_source) TRY(theirs.next_record());
      if (is_here) TRY(ours.next_record());
    }
    TRY(judge_keys());
    return out_;
  }

 private:
  struct Side {
    SideLog& log;
    Offset start = 0;
  };
  /// The last committed record of a key on one side.
  struct Last {
    Offset offset = kNoOffset;
    bool has_value = false, must_stay = false;
  };
  struct Lasts {
    Last source, here;
  };
  using KeyHash = std::pair<size_t, uint32_t>;

  static KeyHash hash_of(ConstBytes key) { return {std::hash<std::string_view>()(as_string(key)), crc32c(key)}; }

  void differ(Offset offset, const char* what) {
    if (!out_.first || offset < out_.first->offset) out_.first = {offset, what};
  }

  Status refresh_starts() {
    TRY_ASSIGN(here_.start, here_.log.start());
    TRY_ASSIGN(source_.start, source_.log.start());
    return {};
  }

  void compare(const LogCursor& theirs, const LogCursor& ours) {
    const wire::RecordView& record = ours.record();
    if (const char* what = record_difference(theirs.record(), record)) return differ(record.offset, what);
    if (theirs.fate() == Fate::committed && ours.fate() == Fate::aborted)
      return differ(record.offset, "the record is committed at the source, but aborted here");
    if (theirs.fate() == Fate::aborted && ours.fate() == Fate::committed)
      return differ(record.offset, "the record is aborted at the source, but committed here");
    ++out_.equal;
    if (!keys_.empty() && record.key && ours.fate() == Fate::committed) keys_.erase(hash_of(*record.key));
  }

  /// Only one side has the cursor's record.
  Status explain_absence(const LogCursor& cursor, bool at_source) {
    const wire::RecordView& record = cursor.record();
    const auto deleted_here = [&] { return at_source && record.offset < here_.start; };
    const auto is_retention = [&] {
      return record.offset < source_.start ||
             (deleted_here() && allowances_.expired && allowances_.expired(record.timestamp));
    };
    ++out_.removed;
    if (is_retention()) return {};
    // Compaction also drops aborted records and those without a key.
    if (allowances_.compacted) {
      if (cursor.fate() == Fate::committed && record.key) keys_.try_emplace(hash_of(*record.key));
      return keys_.size() < allowances_.keys_max ? Status() : judge_keys();
    }
    TRY(refresh_starts());
    if (!is_retention()) {
      differ(record.offset, deleted_here() ? "the source's record was deleted here before its retention time"
                            : at_source    ? kOnlyAtSource
                                           : kOnlyHere);
    }
    return {};
  }

  /// Reads to the log's present end, because a record may have been replaced by one that is beyond the range.
  Status find_lasts(SideLog& log, Last Lasts::*side) {
    for (auto& [key, lasts] : keys_) lasts.*side = {};
    TRY_ASSIGN(const Offset end, log.end());
    for (LogCursor cursor(log, from_, end);;) {
      TRY(cursor.next_record());
      if (cursor.done()) return {};
      const wire::RecordView& record = cursor.record();
      if (!record.key || cursor.fate() != Fate::committed) continue;
      const auto found = keys_.find(hash_of(*record.key));
      if (found == keys_.end()) continue;
      const bool must_stay = record.value ||
                             (allowances_.recent_tombstone && allowances_.recent_tombstone(record.timestamp));
      const bool expired = record.offset < here_.start && allowances_.expired && allowances_.expired(record.timestamp);
      found->second.*side = {record.offset, record.value.has_value(), must_stay && !expired};
    }
  }

  bool agree(const Lasts& lasts) const {
    const auto& [source, here] = lasts;
    const Offset newest = std::max(source.offset, here.offset);
    if (source.offset == here.offset || newest >= end_ || newest < source_.start) return true;
    if (here.has_value) return false;
    return !source.must_stay || (here.offset == kNoOffset && allowances_.later_tombstones_expired);
  }

  Status judge_keys() {
    // A cleaner may overtake one scan, so a difference counts only if the next scan finds it, too.
    for (int scan = 0; scan < 2 && !keys_.empty(); ++scan) {
      TRY(find_lasts(source_.log, &Lasts::source));
      TRY(find_lasts(here_.log, &Lasts::here));
      TRY(refresh_starts());
      std::erase_if(keys_, [this](const auto& entry) { return agree(entry.second); });
    }
    for (const auto& [key, lasts] : keys_)
      differ(std::max(lasts.source.offset, lasts.here.offset),
             lasts.source.offset > lasts.here.offset ? kOnlyAtSource : kOnlyHere);
    keys_.clear();
    return {};
  }

  Side source_, here_;
  const Offset from_, end_;
  const Allowances& allowances_;
  std::map<KeyHash, Lasts> keys_;  // whose last record so far is on one side only
  Comparison out_;
};

}  // namespace

const char* record_difference(const wire::RecordView& a, const wire::RecordView& b) {
  if (!same_bytes(a.key, b.key)) return "the keys differ";
  if (!same_bytes(a.value, b.value)) return "the values differ";
  if (!same_bytes(a.header_bytes, b.header_bytes)) return "the headers differ";
  return a.timestamp == b.timestamp ? nullptr : "the timestamps differ";
}

Result<Comparison> compare_logs(SideLog& source, SideLog& here, Offset from, Offset end, const Allowances& allowances) {
  return LogComparer(source, here, from, end, allowances).run();
}

}  // namespace weir::mirror
