#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/service/node.h"
#include "base/util/lifetime.h"

namespace weir::processor::monitor {

/// Reads all partitions of some topics from a time on, whenever these topics come, grow or are created anew. Lives on
/// the shard's thread.
///
/// The same records give the dashboard its rows. It wants the newest ones at once, and no more than charts can use. So
/// while the feed is far behind, and during a flood, it reads a sample of the newest rows apart.
class RecordFeed {
 public:
  static constexpr Offset kNone = INT64_MAX;
  /// Per partition: what a page shows when it opens.
  static constexpr Offset kBacklogRows = 2000;

  /// Records of one partition, in order. The next ones come once `done` is released, on any thread. Where reading
  /// begins or skips records, there is an entry without batches, and `done` is null.
  struct Records {
    service::ReadPartition target;
    BufferChain batches;
    Offset next = 0;            // the one after the last
    Offset from = kNone;        // the first one that is new to the series
    Offset shown_from = kNone;  // the first one for the dashboard
    Offset live_from = kNone;   // the first one that was written while the feed followed the topic
    Offset deleted_before = 0;  // records before it are gone unread, and may not have been too old
  };
  using Take = std::function<void(Records records, std::shared_ptr<const void> done)>;
  /// `history`: how old the first records may be.
  RecordFeed(service::Node& node, Duration history, Take take);
  ~RecordFeed() { stop(); }

  /// `starts`: where to begin in partitions that have been read before.
  void follow(const std::string& topic, std::map<service::ReadPartition, Offset> starts = {});
  /// Whether the dashboard gets the rows of a topic that is followed. If so, it gets the newest ones again.
  void show(const std::string& topic, bool shown);
  void forget(const std::string& topic);
  bool follows(const std::string& topic) const { return topics_.contains(topic); }
  void stop();
  /// What is missing of the records that the topics had when they were first read, as a sentence for users. Empty if
  /// all have been handed over.
  std::string missing() const;

  struct Trouble {
    service::ReadPartition target;
    bool behind = false;  // records have waited for long
    /// These were deleted before they were read, and may not have been too old. From kNoOffset: before the first read.
    Offset gap_from = 0, gap_end = 0;
  };
  std::vector<Trouble> troubles() const;

 private:
  struct Reader;
  struct Rows;
  using ReaderPtr = std::shared_ptr<Reader>;
  void look_for_partitions(const std::string& topic, bool are_new);
  void drop_readers(const std::function<bool(const service::ReadPartition&)>& which);
  void begin(const ReaderPtr& reader);
  void read(const ReaderPtr& reader);
  void try_later(Reader& reader, const Error& error);
  /// Calls `then` on this thread when the result is released.
  std::shared_ptr<const void> afterwards(std::function<void()> then);

  void start_rows(const ReaderPtr& reader);
  void skip_rows(const ReaderPtr& reader);
  void read_rows(const ReaderPtr& reader);
  bool count_rows(Rows& rows, Offset next);

  service::Node& node_;
  const std::unique_ptr<service::Partitions> partitions_;
  const int64_t history_ms_;
  const Take take_;
  std::set<std::string> topics_, shown_;
  std::map<service::ReadPartition, Offset> starts_;  // of partitions without a reader yet
  std::map<service::ReadPartition, ReaderPtr> readers_;
  Subscription metadata_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
