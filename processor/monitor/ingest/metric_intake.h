#pragma once
#include <array>
#include <memory>
#include <set>
#include <utility>

#include "base/service/routes.h"
#include "base/util/lifetime.h"
#include "processor/monitor/ingest/metric_writer.h"
#include "processor/monitor/ingest/push_protocol.h"
#include "processor/monitor/ingest/push_scopes.h"
#include "processor/monitor/ingest/recent_deltas.h"
#include "processor/monitor/ingest/sample_store.h"

namespace weir::processor::monitor {

/// Takes metrics that other programs push over HTTP. What the store would not keep is refused. Other
/// requests and nodes write at the same time, so that verdict is not final: the response waits until this node's store
/// has read the records, and tells what it did with them. Lives on the event loop.
class MetricIntake {
 public:
  /// How long a request waits for the store to load its history, and then to read the request's records.
  static constexpr Duration kStoreWait = std::chrono::seconds(10);
  using Counts = std::array<uint64_t, kSampleOutcomes.size()>;

  /// Requests are decoded on the thread of `decoder`, which is that of the store.
  MetricIntake(service::Node& node, io::Runtime& decoder, MetricWriter& writer, SampleStore store);

  void add_routes(service::RouteTable& routes);
  /// Requests in progress get 503.
  void stop();
  /// Samples that were refused before they reached the store, by outcome.
  const Counts& refused() const { return refused_; }

 private:
  struct Push;
  using PushPtr = std::shared_ptr<Push>;
  void take(service::Request request, PushFormat format, const service::Respond& respond);
  void on_timer(const PushPtr& push);
  void decode(const PushPtr& push, size_t partitions);
  void append(const PushPtr& push);
  void finish_if_read(const PushPtr& push);
  void finish(const PushPtr& push, const Status& status);

  service::Node& node_;
  io::Runtime& decoder_;
  MetricWriter& writer_;
  const SampleStore store_;
  std::set<PushPtr> pushes_;  // in progress
  Counts refused_{};
  MonoTime next_warning_{};
  bool advised_ = false;
  const std::shared_ptr<RecentDeltas> deltas_ = std::make_shared<RecentDeltas>();  // belongs to the decoder's thread
  PushScopes scopes_{node_.runtime};
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
