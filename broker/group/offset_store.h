#pragma once
#include <functional>
#include <map>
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
};

}  // namespace weir::broker
