#pragma once
#include <functional>
#include <map>
#include <memory>

#include "base/metrics/exposition.h"
#include "base/service/loss_tally.h"
#include "base/service/partitions.h"
#include "base/util/lifetime.h"
#include "broker/context/delayed_tasks.h"
#include "broker/context/services.h"
#include "broker/coordinators/share/letter_batch.h"

namespace weir::broker {

/// Writes the dead letters of the share-partitions that this node leads, and accounts for them. Lives on the event
/// loop.
class LetterWriter {
 public:
  /// Gets how many of the first letters are dealt with: committed to their topic, or dropped because the settings
  /// rule that topic out. An error comes after a pause, so that the caller can try again at once; its detail is for
  /// the diagnosis.
  using Done = std::function<void(Result<size_t>)>;

  explicit LetterWriter(Services& node) : node_(node) {}
  void write(const std::string& group, replication::Partition& source, std::vector<DeadLetter> letters, Done done);

  void add_losses(std::vector<service::Loss>& out) const { losses_.add_to(out, node_.runtime.wall_now()); }
  void add_metrics(metrics::Exposition& out) const;

 private:
  struct Attempt;
  using AttemptPtr = std::shared_ptr<Attempt>;
  struct Counts {
    int64_t written = 0, without_record = 0, lost = 0, retries = 0;
  };

  void create_topic(const AttemptPtr& attempt);
  void read_originals(const AttemptPtr& attempt, replication::Partition& source);
  void pack(const AttemptPtr& attempt);
  void append(const AttemptPtr& attempt, const std::shared_ptr<LetterBatch>& batch);
  void fail(const AttemptPtr& attempt, ErrorCode code, const std::string& why);
  void note_loss(const LetterDraft& draft, int64_t count, std::string detail);
  Counts& counts_of(const std::string& group);

  Services& node_;
  std::unique_ptr<service::Partitions> partitions_;
  io::BackgroundWork work_{node_.runtime};
  DelayedTasks delayed_{node_.runtime};
  service::LossTally losses_{node_.node_id()};
  std::map<std::string, Counts> counts_;  // by group
  Lifetime lifetime_;
};

}  // namespace weir::broker
