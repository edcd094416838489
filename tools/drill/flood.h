#pragma once
#include <atomic>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "tools/drill/observer.h"
#include "tools/drill/overload.h"

namespace weir::drill {

/// The fault of the drill `overload`: idempotent acks=all producers that send as fast as the cluster takes their
/// records. Each has its own thread and connections. Its figures add up over all rounds.
class Flood {
 public:
  static constexpr int kProducers = 30, kPartitions = 24;
  /// The records that a flood may write to a disk with so much room, if that disk holds three replicas of them.
  static int64_t budget_for(int64_t free_bytes);

  /// The target's topic exists, and is the flood's own. `client` is only used by the caller's thread.
  Flood(Target target, int64_t budget_bytes, client::Client& client, const Stopwatch& watch);
  ~Flood() { stop(); }
  Flood(const Flood&) = delete;
  Flood& operator=(const Flood&) = delete;

  Status begin();
  /// Notes which limits the diagnosis names, and waits for the producers' last batches. Fails if a producer gave up.
  Status end();
  /// The producers have used up their budget, and send nothing more.
  bool is_spent() const { return sent_bytes_ > budget_bytes_; }
  /// Fills in all but what the quiet clients have seen. Fails if the topic lacks acknowledged records.
  Status account(Overload& out);

 private:
  struct Sender {
    int64_t batches = 0;  // acknowledged
    Status failure;
  };
  void send(int number);
  void stop();
  void note_limits();
  Result<LeaderEpoch> quorum_epoch();

  const Target target_;
  const int64_t budget_bytes_;
  client::Client& client_;
  const std::atomic<bool>* const interrupted_;
  const Stopwatch& watch_;
  Observer observer_;
  std::optional<LeaderEpoch> first_epoch_;
  int64_t began_ms_ = 0, flooded_ms_ = 0;
  std::map<std::string, std::string> limits_;  // one message for each kind of problem
  std::atomic<bool> ending_ = false;
  std::atomic<int64_t> sent_bytes_ = 0;
  std::vector<Sender> senders_{kProducers};  // each belongs to its thread while that runs
  std::vector<std::thread> threads_;
};

}  // namespace weir::drill
