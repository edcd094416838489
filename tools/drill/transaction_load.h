#pragma once
#include <atomic>
#include <thread>
#include <vector>

#include "tools/drill/report.h"
#include "tools/drill/workload.h"

namespace weir::drill {

/// What the producer knows of a transaction: `unknown` if its commit failed, and may have taken effect.
enum class Outcome { committed, aborted, unknown };

/// Compares the outcomes with what a read_committed consumer found: for each partition, the numbers of the
/// transactions, which index `outcomes`.
TransactionVerdict judge_transactions(const std::vector<Outcome>& outcomes,
                                      const std::vector<std::vector<size_t>>& found);

/// A transactional producer on a thread of its own. Each transaction writes its number to every partition of the
/// target's topic, which must be new, and every fourth is aborted. After any error the producer starts over.
class TransactionLoad {
 public:
  explicit TransactionLoad(Target target);
  ~TransactionLoad();

  /// Whether a transaction has been committed yet.
  bool commits() const { return commits_; }
  /// Ends the thread and whatever transaction it left open, and reads the topic back.
  Result<TransactionVerdict> finish(client::Client& client);

 private:
  struct Producer {
    ProducerId id = kNoProducerId;
    ProducerEpoch epoch = -1;
    int32_t sequence = 0;  // the same in every partition
  };

  void run();
  Result<Producer> init(client::Client& client) const;
  Status write(client::Client& client, const Producer& producer, size_t number) const;
  Status end(client::Client& client, const Producer& producer, bool commit) const;

  const Target target_;
  std::atomic<bool> stop_ = false, commits_ = false;
  std::vector<Outcome> outcomes_;  // used only by the thread until that has ended
  std::thread thread_;
};

}  // namespace weir::drill
