#pragma once
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "web/live/views_json.h"

namespace weir::web {

/// Outputs of jobs, each as the job and the topic.
using JobOutputs = std::set<std::pair<std::string, std::string>>;

/// What a subscriber wants to see. A prefix selects the items whose keys start with it (and "meta").
struct SubscriptionFilter {
  std::string prefix{};                         // keyed channels: "orders/" = the partitions of orders
  std::string job{};                            // series: only this job
  std::optional<int64_t> range_ms{};            // series: only windows that end this close to the newest one's end
  std::shared_ptr<const JobOutputs> outputs{};  // series: those that the user may read; null: all
};

/// A channel whose content is a set of items by key. It remembers the last deltas, so that a client that returns with
/// the last sequence number it saw gets only what has changed. Pure: no clock, no socket.
class Channel {
 public:
  /// `first_seq`: where the numbering starts. A restarted server starts higher, so an old number is never mistaken for
  /// a new one.
  Channel(std::string name, uint64_t first_seq, size_t deltas_max, size_t delta_bytes_max = 8 * 1024 * 1024);

  /// Replaces the whole content; the differences become one delta. Returns whether there were any.
  bool update(const Items& items);
  /// Forgets everything, including the deltas: the next subscriber gets a snapshot.
  void clear();

  uint64_t seq() const { return seq_; }
  bool empty() const { return items_.empty(); }
  /// Whether all changes after `from_seq` are still known.
  bool can_resume(uint64_t from_seq) const { return from_seq <= seq_ && from_seq >= oldest_resume_; }

  std::string snapshot(int64_t id, const SubscriptionFilter& filter, const std::string& epoch, bool gap) const;
  /// All changes after `from_seq`, newest value per key; empty string if the filter leaves nothing. Precondition:
  /// can_resume(from_seq).
  std::string delta(int64_t id, uint64_t from_seq, const SubscriptionFilter& filter) const;

 private:
  using Text = std::shared_ptr<const std::string>;  // null: the item was removed
  struct Delta {
    uint64_t seq;
    std::vector<std::pair<std::string, Text>> changes;
    size_t bytes;
  };
  static bool passes(const std::string& key, const SubscriptionFilter& filter);

  std::string name_;
  uint64_t seq_;
  uint64_t oldest_resume_;
  size_t deltas_max_, delta_bytes_max_, delta_bytes_ = 0;
  std::map<std::string, Text> items_;
  std::deque<Delta> deltas_;
};

}  // namespace weir::web
