#pragma once
#include <atomic>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/client.h"
#include "tools/drill/load.h"

namespace weir::drill {

/// Checks one outage of the store: writers and recent readers go on, the diagnosis names the cause, and a reader of old
/// records waits without being told to skip. The caller polls each step until it returns true.
class StoreCheck {
 public:
  StoreCheck(client::ClientOptions options, std::string topic, const Load& load, const Stopwatch& watch);
  ~StoreCheck() { ends_ = true; }

  /// Before the outage: whether records have left the disks that no reader can have brought into a cache.
  bool has_old_records();
  /// During the outage.
  void start_old_reader();
  bool is_diagnosed();
  bool serves_recent();
  /// After the outage.
  bool has_read_old();

  /// What the check has seen, and what fails the drill; each is a sentence.
  std::vector<std::string> notes;
  std::optional<std::string> problem;

 private:
  bool is_due();
  /// Returns when it got the record. It has a thread of its own, because a node holds such a fetch for seconds.
  Result<int64_t> read_old(Offset offset);

  const client::ClientOptions options_;
  client::Client client_;
  const TopicPartition tp_;
  const Load& load_;
  const Stopwatch& watch_;
  std::optional<Offset> first_tier_end_;
  std::optional<int64_t> recent_since_ms_;
  std::vector<Offset> recent_from_;
  int64_t due_ms_ = 0, began_ms_ = 0, last_look_ms_ = 0;
  bool is_diagnosed_ = false;
  std::atomic<bool> ends_ = false;
  std::future<Result<int64_t>> old_read_;  // last, so that its thread ends first
};

}  // namespace weir::drill
