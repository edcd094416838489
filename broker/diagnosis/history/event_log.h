#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/views/event_text.h"

namespace weir::broker {

/// What happened in the cluster, as lines for people. One cause is one line: when a thousand partitions change their
/// leader, that is "1000 partitions of …: leader 3 → 1" and not a thousand lines that displace all others. Pure: the
/// same events in the same order give the same lines.
class EventLog {
 public:
  using Event = service::EventView;
  /// A change of a partition joins the line of the same change if that began less than kJoinMs ago; a change of a topic
  /// if that has grown within this time.
  static constexpr WallMillis kJoinMs = 5000;
  static constexpr size_t kTopicsKept = service::kEventTopicsMax, kRecentMax = 150;
  /// Beyond about so many lines, the most frequent kind loses its oldest.
  static constexpr size_t kLinesKept = 20'000;

  /// `seq` must grow; 0 stands for the next one. An event without a text gets it from its fields.
  void add(Event event);
  /// Forgets the lines that began before this event.
  void trim(uint64_t first_seq);

  /// The last `limit` lines from `from_ms` up to and including `to_ms`, oldest first. `pending` count as if they were
  /// added. With `shown`, only the lines that it accepts count.
  std::vector<Event> between(WallMillis from_ms, WallMillis to_ms, size_t limit, const std::vector<Event>& pending = {},
                             const std::function<bool(const Event&)>& shown = {}) const;
  /// The last lines about partitions and the last other ones, so that neither displace the others. Oldest first.
  std::vector<Event> recent(size_t each_max = kRecentMax, const std::vector<Event>& pending = {}) const;

 private:
  struct Line {
    Event event;
    WallMillis grown_ms = 0;
  };
  Line* line_for(const Event& event);
  /// The lines that `wanted` accepts; it is asked about the newest first.
  template <class Wanted>
  std::vector<Event> select(const std::vector<Event>& pending, const Wanted& wanted) const;

  std::deque<Line> lines_;
  uint64_t last_seq_ = 0;
};

/// From 1970 to 9999: a time that the page and the commands can show.
inline bool is_plausible_time(WallMillis ms) { return ms >= 0 && ms < 253'402'300'800'000; }

std::string event_json(const service::EventView& event);
/// Nothing if `json` is not an event. One of a kind that a later release has added keeps its text.
std::optional<service::EventView> parse_event(std::string_view json);

}  // namespace weir::broker
