#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/views/problems.h"

namespace weir::broker {

/// All that one subject has lost of one kind: a record of `__weir_losses`. Marks and totals only grow, so the copies of
/// several nodes can be merged in any order. Pure.
struct LossAccount {
  static constexpr size_t kSourcesMax = 512;
  static constexpr int64_t kFadeMs = 24 * 3600 * 1000;
  static constexpr int64_t kWithdrawn = int64_t{1} << 53;  // the mark of a source whose records are back
  static constexpr const char* kMuteKind = "mute";         // see broker/diagnosis/mutes/mute_record.h

  /// See service::Loss.
  struct Source {
    std::string name;
    int64_t mark = -1, total = 0, acknowledged_mark = -1, acknowledged_total = 0;
    WallMillis since_ms = 0, grew_ms = 0;
    int32_t severity = 0;

    bool is_open(WallMillis now) const { return mark > acknowledged_mark && (severity > 0 || now - kFadeMs < grew_ms); }
    void acknowledge() {
      acknowledged_mark = mark;
      acknowledged_total = total;
    }
    /// What it had lost is back. If it reports a loss again, that counts under its name with a `+` appended.
    void withdraw() {
      mark = kWithdrawn;
      acknowledge();
    }
    void merge(const Source& other);
    bool operator==(const Source&) const = default;
    template <class V>
    void fields(V& v) const {
      v.field("name", name).field("mark", mark).field("total", total).field("acknowledged_mark", acknowledged_mark);
      v.field("acknowledged_total", acknowledged_total).field("since_ms", since_ms).field("grew_ms", grew_ms);
      v.field("severity", severity);
    }
  };

  std::string kind, subject;
  std::string detail{}, topic{}, group{}, job{};  // These come from the latest of its worst losses.
  WallMillis detail_ms = 0, acknowledged_ms = 0;
  WallMillis job_created_ms = 0;  // tells the job from a later one with its name
  std::vector<Source> sources{};  // sorted by name

  /// Returns whether any of it is new.
  bool add(const service::Loss& loss, WallMillis now);
  void merge(const LossAccount& other);
  void acknowledge(WallMillis now);
  /// The open sources. Those that are only notes are left out while there are worse ones.
  std::vector<const Source*> shown_sources(WallMillis now) const;
  /// None if all is acknowledged or has faded.
  std::optional<service::Finding> finding(WallMillis now) const;
  /// Whether an account that was read keeps the limits.
  bool is_valid() const;
  void check_invariants() const;
  bool holds_mute() const { return kind == kMuteKind && !detail.empty(); }

  bool operator==(const LossAccount&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("subject", subject).field("detail", detail).field("topic", topic).field("group", group);
    v.field("job", job).field("detail_ms", detail_ms).field("acknowledged_ms", acknowledged_ms);
    v.field("job_created_ms", job_created_ms).field("sources", sources);
  }
};

}  // namespace weir::broker
