#pragma once
#include <functional>
#include <map>
#include <memory>

#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "processor/host/table/job_placement.h"

namespace weir::processor::host {

/// Reads parts of checkpoints from any home, as a consumer would: for a job that moves, or that starts from a savepoint
/// in another home. Lives on the event loop.
class ForeignParts {
 public:
  using Done = std::function<void(Result<Buffer>)>;
  ForeignParts(io::Runtime& loop, service::Partitions& partitions) : loop_(loop), partitions_(partitions) {}

  /// `key` is that of the part's record. Errors: not_found; retriable ones.
  void read(HomeId home, const std::string& key, const Done& done);
  /// Called every second.
  void clean_up();

 private:
  /// Where the parts are in a home's log, before `next`.
  struct Index {
    TopicPartition tp;
    std::map<std::string, Offset> offsets{};
    Offset next = 0;
    MonoTime used{};
    bool outdated = false;
  };
  using IndexPtr = std::shared_ptr<Index>;
  void search(const IndexPtr& index, const std::string& key, Offset end, const Done& done);
  void fetch(const IndexPtr& index, const std::string& key, const Done& done);

  io::Runtime& loop_;
  service::Partitions& partitions_;
  std::map<HomeId, IndexPtr> indexes_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
