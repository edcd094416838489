#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/client/consumer.h"
#include "tools/drill/load.h"

namespace weir::drill {

/// Checks one outage of the store: writers and recent readers go on, the diagnosis names the cause, and a reader of old
/// records waits without being told to skip. The caller polls each step until it returns true.
class StoreCheck {
 public:
  StoreCheck(client::ClientOptions options, std::string topic, const Load& load, const Stopwatch& watch);

  /// Before the outage: whether records have left the disks that no reader can have brought into a cache.
  bool has_old_records();
  /// During the outage. Any of these keeps the old reader trying.
  void read_old();
  bool is_diagnosed();
  bool serves_recent();
  /// After the outage.
  bool has_read_old();

  /// What the check has seen, and what fails the drill; each is a sentence.
  std::vector<std::string> notes;
  std::optional<std::string> problem;

 private:
  bool is_due();

  client::Client client_;
  client::Consumer old_reader_{client_, {.max_wait_ms = 50, .read_committed = false}};
  const TopicPartition tp_;
  const Load& load_;
  const Stopwatch& watch_;
  std::optional<Offset> first_tier_end_, wanted_;
  std::optional<int64_t> began_ms_, read_ms_, recent_since_ms_;
  std::vector<Offset> recent_from_;
  int64_t due_ms_ = 0;
  bool is_diagnosed_ = false;
};

}  // namespace weir::drill
