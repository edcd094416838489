#pragma once
#include "base/io/background_work.h"
#include "tools/services/mirror/state/host.h"
#include "tools/services/mirror/state/state_store.h"

namespace weir::mirror {

/// Tells this node's copier what to copy, and passes on what it reports. Lives on the event loop.
class CopierFeed {
 public:
  CopierFeed(service::Node& node, const Host& host, StateStore& store);

  /// Call it when the store has changed.
  void feed();
  /// Responds with a NodeReport.
  void report(const service::Respond& respond);
  void add_metrics(metrics::Exposition& out) const;
  void check_invariants() const {
    if (copier_) copier_->check_invariants();
  }

 private:
  struct Credentials {
    Properties secrets;
    std::shared_ptr<const client::Security> loaded{};  // null at first, and if they are refused
  };
  std::shared_ptr<const client::Security> security_for(const Definition& definition);
  void record(const broker::CopyIncident& found, const StateStore::Done& done);

  service::Node& node_;
  const Host& host_;
  StateStore& store_;
  std::map<std::string, Credentials> credentials_;
  std::map<std::string, int64_t> copied_bytes_;  // by mirror
  /// The partitions' counters at the last report. Only `work_` uses them.
  const std::shared_ptr<std::map<TopicPartition, uint64_t>>
      counted_ = std::make_shared<std::map<TopicPartition, uint64_t>>();
  uint64_t rights_version_ = 0;
  io::BackgroundWork work_{node_.runtime};
  Subscription metadata_;
  std::unique_ptr<broker::Copier> copier_;  // null until there is something to copy
  Lifetime lifetime_;
};

}  // namespace weir::mirror
