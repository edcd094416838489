#pragma once
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/util/topic_partition.h"
#include "base/wire/records/offset_commit_value.h"

namespace weir::broker {

/// The committed offsets of the groups of one `__consumer_offsets` partition, and those in open transactions. Of two
/// offsets for a partition, the one that was written later wins, whichever is committed first: compaction decides the
/// same way.
class OffsetStore {
 public:
  using Offsets = std::map<TopicPartition, wire::OffsetCommitValue>;
  using Key = std::pair<std::string, TopicPartition>;  // the group comes first

  void put(const Key& key, wire::OffsetCommitValue value);
  void put_pending(ProducerId producer, const Key& key, wire::OffsetCommitValue value);
  void end_transaction(ProducerId producer, bool commit);
  /// Also removes those in transactions.
  void erase(const Key& key);
  /// Removes the offsets of deleted topics before their tombstones can be written. They are listed in obsolete() until
  /// the next record with their key.
  void drop(const std::function<bool(const std::string& topic, const wire::OffsetCommitValue&)>& deleted);

  /// What a key had before a record that is not committed yet.
  struct Earlier {
    Offset until = 0;  // the end of that record's batch
    std::optional<wire::OffsetCommitValue> value;
    bool pending = false;
  };
  /// Call it before put() or erase() for a record that has just been appended and ends at `log_end`. Markers need no
  /// such call, because their outcome is final.
  void remember(const Key& key, Offset log_end, Offset high_watermark);
  /// Null if the key's last record is committed.
  const Earlier* committed_before(const Key& key, Offset high_watermark) const;

  /// Null if there are none.
  const Offsets* of(const std::string& group) const;
  const wire::OffsetCommitValue* find(const Key& key) const;
  bool is_pending(const Key& key) const { return pending_.contains(key); }
  /// The group's partitions with an offset in an open transaction.
  std::vector<TopicPartition> pending(const std::string& group) const;
  const std::set<Key>& obsolete() const { return obsolete_; }

 private:
  struct Pending {
    ProducerId producer;
    wire::OffsetCommitValue value;
  };

  std::map<std::string, Offsets> groups_;
  std::map<Key, std::vector<Pending>> pending_;  // in the order of the log
  std::map<ProducerId, std::set<Key>> transactions_;
  std::set<Key> obsolete_;
  std::multimap<Key, Earlier> earlier_;
  std::deque<std::multimap<Key, Earlier>::iterator> earlier_order_;  // of the log
};

}  // namespace weir::broker
