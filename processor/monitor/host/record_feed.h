#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/service/node.h"

namespace weir::processor::monitor {

/// Reads all partitions of some topics from a time on, whenever these topics come, grow or are created anew. Lives on
/// the shard's thread.
class RecordFeed {
 public:
  /// Records of one partition, in order. The next ones come once `done` is released, on any thread.
  struct Records {
    service::ReadTarget target;
    BufferChain batches;
    Offset from = 0, next = 0;  // the first record that is new, and the one after the last
  };
  using Take = std::function<void(Records records, std::shared_ptr<const void> done)>;
  /// `history`: how old the first records may be.
  RecordFeed(service::Node& node, Duration history, Take take);
  ~RecordFeed() { stop(); }

  /// `starts`: where to begin in partitions that have been read before.
  void follow(const std::string& topic, std::map<service::ReadTarget, Offset> starts = {});
  void forget(const std::string& topic);
  void stop();
  /// Whether all records have been handed over that the topics had when they were first read.
  bool caught_up() const;

 private:
  struct Reader;
  void look_for_partitions(const std::string& topic);
  void begin(const std::shared_ptr<Reader>& reader);
  void read(const std::shared_ptr<Reader>& reader);
  void hand_over(const std::shared_ptr<Reader>& reader, BufferChain batches);

  service::Node& node_;
  const std::unique_ptr<service::Partitions> partitions_;
  const int64_t history_ms_;
  const Take take_;
  std::set<std::string> topics_;
  std::map<service::ReadTarget, Offset> starts_;  // of partitions without a reader yet
  std::map<service::ReadTarget, std::shared_ptr<Reader>> readers_;
  Subscription metadata_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor::monitor
