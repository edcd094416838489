#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/service/node.h"
#include "base/service/partitions.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/weir_scan.h"

namespace weir::processor::host {

/// Asks the leaders of other partitions to do the first stage of the jobs that run here. Lives on the shard's thread.
class JobScanClient {
 public:
  explicit JobScanClient(service::Node& node) : node_(node) {}
  ~JobScanClient() { close(); }

  struct Rows {
    Buffer bytes;  // processor/job/format.md, not checked yet
    Offset high_watermark = 0, log_start_offset = 0;
    BrokerId node = kNoBroker;
  };
  /// Nothing: the caller has to read these records by itself. Otherwise waits until there are some. `done` is called
  /// once, but never after close(). At most one call per job, input and partition may be open.
  using Done = std::function<void(std::optional<Rows>)>;
  void scan(wire::WeirScanRequest::Scan scan, Done done);
  void close();

 private:
  class Leader;
  service::Node& node_;
  std::map<BrokerId, std::shared_ptr<Leader>> leaders_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
