#pragma once
#include <memory>
#include <utility>
#include <vector>

#include "base/io/background_work.h"
#include "base/service/fault_scope.h"
#include "base/service/loop_routes.h"
#include "base/service/service.h"
#include "broker/services/registry/committed_end.h"
#include "broker/services/registry/decision.h"

namespace weir::broker::registry {

/// The service: it takes each request through the steps in README.md. Lives on the event loop.
class SchemaRegistry final : public service::Service, private service::StateLog::Follower {
 public:
  explicit SchemaRegistry(LocalNode& node);
  ~SchemaRegistry() override;

  void add_routes(service::RouteTable& routes) override;
  void start() override;
  void stop(std::function<void()> done) override;
  void add_metrics(metrics::Exposition& out) override;
  void add_usage(std::vector<service::Usage>& out) override;
  void check_invariants() const override { table_->check_invariants(); }

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;

  void take(const Operation& operation, const service::Request& request, const service::Respond& respond);
  void finish(const CallPtr& call, service::Reply reply);
  void retry(const CallPtr& call);
  void wake() { node_.runtime.arm_in(timer_, Duration(0)); }
  void step();
  void check_times();
  void find_end();
  void apply_records();
  CallPtr next_to_decide() const;
  void decide(const CallPtr& call);
  void carry_out(const CallPtr& call, PendingReply pending, Offset decided_at);
  void write(const CallPtr& call, const PendingReply& pending);
  bool forward(const CallPtr& call);
  void on_written(const CallPtr& call, const Result<service::Reply>& reply);
  size_t table_bytes_max() const { return static_cast<size_t>(node_.config.weir_schemas_memory_bytes); }

  void on_reset() override;
  Status replay(const wire::RecordView& record, bool again) override;
  void on_replayed() override { wake(); }
  void on_lead() override { wake(); }
  /// Compaction alone keeps this log short.
  void write_state(service::StateLog::Done done) override { done(ErrorCode::unsupported); }

  LocalNode& node_;
  LocalStateLog log_;
  CommittedEnd end_{node_, log_};
  /// It does not change while a decision reads it; the records wait in `unapplied_`.
  std::shared_ptr<SchemaTable> table_ = std::make_shared<SchemaTable>();
  std::vector<std::pair<service::StateRecord, WallMillis>> unapplied_;
  Offset applied_ = 0;
  bool started_ = false, caught_up_once_ = false, finding_end_ = false, creating_ = false;

  std::vector<CallPtr> calls_;  // oldest first
  Shares call_bytes_;
  std::string last_user_;                          // users take turns
  std::shared_ptr<service::FaultScope> deciding_;  // null between decisions
  MonoTime decide_until_;
  std::function<void()> stopped_;
  io::BackgroundWork work_{node_.runtime};
  io::Timer timer_{[this] { step(); }};
  service::LoopRoutes routes_;
  Lifetime lifetime_;
};

}  // namespace weir::broker::registry
