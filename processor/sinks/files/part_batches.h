#pragma once
#include <functional>
#include <stop_token>

#include "processor/sinks/files/part_note.h"

namespace weir::processor {

/// Takes many drafts a step further, with all workers of their store. A call that is repeated after an error continues
/// with the drafts that are left.
class PartBatches {
 public:
  explicit PartBatches(objects::DraftStore& store) : store_(store) {}
  void stop_with(std::stop_token stop) { stop_ = std::move(stop); }

  /// Makes the drafts durable. Closed ones become sealed.
  Status sync(std::vector<PartDraft*> drafts);
  /// Sealed drafts become published or missing.
  Status publish(std::vector<PartDraft>& drafts);
  /// Writes a file with this name into each partition.
  Status touch(const std::vector<std::string>& partitions, const std::string& name);
  /// Gives up at the first error: the output's next host tries again.
  void discard(const std::vector<PartDraft>& drafts);

 private:
  Status for_each(size_t count, const std::function<Status(size_t worker, size_t index)>& work) const;

  objects::DraftStore& store_;
  std::stop_token stop_;
};

}  // namespace weir::processor
