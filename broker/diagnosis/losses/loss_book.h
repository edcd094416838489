#pragma once
#include <map>
#include <string>
#include <utility>

#include "broker/diagnosis/losses/loss_account.h"
#include "broker/diagnosis/losses/loss_extent.h"

namespace weir::broker {

/// The accounts that one node knows, and which of them the log lacks. Pure.
class LossBook {
 public:
  /// The limit is for each kind, so that one kind cannot keep out another. Further subjects share the account kOthers.
  static constexpr size_t kSubjectsMax = 200;
  static constexpr const char* kOthers = "(others)";

  using Key = std::pair<std::string, std::string>;  // kind, subject
  struct Entry {
    LossAccount account;
    bool unsent = false;  // it has more than the last record of the log, which is all that compaction keeps
    bool urgent = false;  // it has become a problem since it was last sent
  };

  void add(service::Loss loss, WallMillis now);
  /// Takes another copy of an account. `logged`: it is the last record of the log.
  void merge(const LossAccount& account, bool logged, WallMillis now);
  const LossAccount* find(const Key& key) const;
  std::vector<service::Finding> findings(WallMillis now, const LossTopicName& topic_name = nullptr) const;
  void check_invariants() const;

  std::map<Key, Entry> entries;

 private:
  /// At the limit, it forgets the account that has been closed for longest. Null if there is no room.
  Entry* open(const Key& key, size_t limit, WallMillis now);
};

}  // namespace weir::broker
