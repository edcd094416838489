#include "broker/services/registry/schema_registry.h"

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/metrics/exposition.h"
#include "base/service/owner.h"
#include "base/service/registry_form.h"
#include "base/text/ascii.h"
#include "base/text/diag.h"
#include "base/text/json_text.h"
#include "base/text/url_text.h"

namespace weir::broker::registry {
namespace {

constexpr Duration kLeaderWait = 1s, kReadWait = 5s, kWriteWait = 10s, kDecisionTimeMax = 10s, kRetryPause = 100ms;
constexpr size_t kCallsBytesMax = 32 << 20, kCallBytes = 32 << 10;
constexpr const char* kForwardedMark = "forwarded=true";

service::Reply unavailable() {
  return service::registry_refusal(
      503, "The schema registry is busy, or lacks a leader with enough replicas; try again, and see `weir health`");
}

}  // namespace

struct SchemaRegistry::Call {
  enum class Stage : uint8_t { paused, asking, waiting, deciding, writing, done };

  const Operation& operation;
  const std::shared_ptr<const service::Request> request;
  const service::Respond respond;
  const MonoTime until;
  const std::string user = service::share_holder(request->rights);
  const bool forwarded = service::was_passed_on(*request, kForwardedMark);
  Stage stage = Stage::paused;
  MonoTime resume_at{};
  std::optional<Offset> end{};  // to wait for; none: the leader has not told it
  bool tried_without_leader = false;
  BrokerId sent_to = kNoBroker;
  std::optional<service::Reply> result{};  // The reply to a deletion waits here until this node has replayed it.

  size_t bytes() const { return kCallBytes + request->body.size(); }
  /// False if the request's kind does not allow that, or it was tried before.
  bool try_without_leader() {
    const bool for_latest = request->names.size() > 1 && whole_number(request->names[1]).value_or(-1) < 0;
    if (operation.kind != Operation::Kind::lasting || for_latest || std::exchange(tried_without_leader, true))
      return false;
    stage = Stage::waiting;
    end.reset();
    return true;
  }
};

SchemaRegistry::SchemaRegistry(LocalNode& node)
    : node_(node),
      log_(node.services(), node, {kSchemasTopic, 0}, *this, UINT64_MAX, LocalStateLog::Readers::all),
      routes_(node, unavailable()) {}

SchemaRegistry::~SchemaRegistry() {
  lifetime_.end();
  log_.stop();
  node_.runtime.disarm(timer_);
}

void SchemaRegistry::add_routes(service::RouteTable& routes) {
  routes.add(end_.route());
  for (const Operation& operation : Decision::operations()) {
    const auto handle = [this, &operation](const service::Request& request, const service::Respond& respond) {
      take(operation, request, respond);
      return Status();
    };
    const bool writes = operation.kind == Operation::Kind::writes;
    const auth::Operation needed = writes ? auth::Operation::write : auth::Operation::describe;
    service::Route route = routes_.route(operation.method, operation.path,
                                         {writes, needed, service::kEachTopic, auth::Quota::time}, handle);
    route.body_types = {schema::kRegistryContentType, "application/vnd.schemaregistry+json", "application/json",
                        "application/octet-stream"};
    route.large_body = true;
    routes.add(std::move(route));
  }
}

void SchemaRegistry::start() {
  started_ = true;
  log_.start();
}

void SchemaRegistry::stop(std::function<void()> done) {
  for (const CallPtr& call : std::vector(calls_)) {
    if (call->stage == Call::Stage::writing) on_written(call, ErrorCode::cancelled);
    finish(call, call->result.value_or(unavailable()));
  }
  lifetime_.end();
  routes_.stop();
  log_.stop();
  node_.runtime.disarm(timer_);
  if (!deciding_) return done();
  deciding_->cancel();
  stopped_ = std::move(done);  // the decision asks the node for rights
}

void SchemaRegistry::add_metrics(metrics::Exposition& out) {
  out.add(metrics::Metric::schemas, static_cast<int64_t>(table_->schemas()));
  out.add(metrics::Metric::schema_subjects, static_cast<int64_t>(table_->subjects().size()));
  out.add(metrics::Metric::schemas_memory, static_cast<int64_t>(table_->bytes().total()));
}

void SchemaRegistry::add_usage(std::vector<service::Usage>& out) {
  if (!log_.leads()) return;
  out.push_back({"room for schemas", static_cast<int64_t>(table_->bytes().total()),
                 node_.config.weir_schemas_memory_bytes,
                 "Delete subjects permanently, or raise weir.schemas.memory.bytes.", "weir schema ls"});
}

void SchemaRegistry::take(const Operation& operation, const service::Request& request,
                          const service::Respond& respond) {
  if (Decision decision(*table_, request, 0); caught_up_once_ && decision.is_quick(operation))
    return respond(decision.make(operation).reply);
  const Duration wait = operation.kind == Operation::Kind::writes ? kWriteWait : kReadWait;
  const auto call = std::make_shared<Call>(
      Call{operation, std::make_shared<const service::Request>(request), respond, node_.runtime.now() + wait});
  if (!call_bytes_.has_room(call->user, kCallsBytesMax, call->bytes()))
    return call->respond(service::registry_refusal(429, "Too many requests are waiting; try again in a moment"));
  call_bytes_.take(call->user, call->bytes());
  calls_.push_back(call);
  wake();
}

void SchemaRegistry::finish(const CallPtr& call, service::Reply reply) {
  if (std::exchange(call->stage, Call::Stage::done) == Call::Stage::done) return;
  call_bytes_.release(call->user, call->bytes());
  call->respond(std::move(reply));
  std::erase(calls_, call);
}

/// Precondition: the call has changed nothing, or may be repeated.
void SchemaRegistry::retry(const CallPtr& call) {
  if (call->forwarded || call->result) return finish(call, call->result.value_or(unavailable()));
  call->stage = Call::Stage::paused;
  call->resume_at = node_.runtime.now() + kRetryPause;
}

void SchemaRegistry::step() {
  if (!deciding_) apply_records();
  check_times();
  if (started_ && !finding_end_) find_end();
  if (const CallPtr next = deciding_ ? nullptr : next_to_decide()) decide(next);
  if (!calls_.empty() && !timer_.armed()) node_.runtime.arm_in(timer_, kRetryPause);
}

void SchemaRegistry::check_times() {
  const MonoTime now = node_.runtime.now();
  if (deciding_ && now >= decide_until_) deciding_->cancel();
  for (const CallPtr& call : std::vector(calls_)) {
    if (call->stage <= Call::Stage::asking && now + kReadWait >= call->until + kLeaderWait) call->try_without_leader();
    const bool waits = call->stage == Call::Stage::waiting;
    if (call->stage == Call::Stage::writing) {
      const bool replaced = call->sent_to != node_.leader({kSchemasTopic, 0});
      if (replaced || now >= call->until + kDecisionTimeMax) on_written(call, ErrorCode::request_timed_out);
    } else if (waits && call->result && applied_ >= call->end) {
      finish(call, *call->result);
    } else if (call->stage != Call::Stage::deciding && now >= call->until + (waits ? kDecisionTimeMax : 0s)) {
      finish(call, call->result.value_or(unavailable()));
    }
  }
}

/// The calls that have arrived since the last question share the next one.
void SchemaRegistry::find_end() {
  for (const CallPtr& call : calls_) {
    if (call->stage != Call::Stage::paused || node_.runtime.now() < call->resume_at) continue;
    call->stage = Call::Stage::asking;
    finding_end_ = true;
  }
  if (!finding_end_) return;
  end_.find(lifetime_.guard([this](const Result<Offset>& end) {
    finding_end_ = false;
    for (const CallPtr& call : std::vector(calls_)) {
      if (call->stage != Call::Stage::asking) continue;
      call->stage = Call::Stage::waiting;
      call->end = end ? std::optional(*end) : std::nullopt;
      if (!end && !call->try_without_leader()) retry(call);
    }
    wake();
  }));
}

SchemaRegistry::CallPtr SchemaRegistry::next_to_decide() const {
  const bool settled = !log_.leads() || applied_ == log_.log_end_offset();
  const auto turn = [this](const CallPtr& call) {
    return std::pair(call->user <= last_user_, std::string_view(call->user));
  };
  CallPtr next;
  for (const CallPtr& call : calls_) {
    if (call->stage != Call::Stage::waiting || call->result || applied_ < call->end) continue;
    if ((settled || call->operation.kind != Operation::Kind::writes) && (!next || turn(call) < turn(next))) next = call;
  }
  return next;
}

void SchemaRegistry::decide(const CallPtr& call) {
  call->stage = Call::Stage::deciding;
  caught_up_once_ = caught_up_once_ || call->end.has_value();
  last_user_ = call->user;
  deciding_ = service::FaultScope::make(node_.runtime,
                                        "schema request " + json_text(call->request->path.substr(0, 200)));
  decide_until_ = node_.runtime.now() + kDecisionTimeMax;
  const auto pending = std::make_shared<PendingReply>();
  work_.run(
      [pending, scope = deciding_, table = table_, request = call->request, &operation = call->operation,
       limit = table_bytes_max()] {
        const Status made = scope->attempt([&] { *pending = Decision(*table, *request, limit).make(operation); });
        if (scope->overdue)
          *pending = {service::registry_refusal(
              50002, "The request takes too long; simplify the schema, or delete old versions")};
        else if (!made)
          *pending = {service::registry_refusal(500, made.error().detail)};
      },
      [this, call, pending, table = table_, decided_at = applied_] {
        deciding_ = nullptr;
        if (stopped_) return std::exchange(stopped_, nullptr)();
        table == table_ ? carry_out(call, std::move(*pending), decided_at) : retry(call);
        wake();
      });
}

void SchemaRegistry::carry_out(const CallPtr& call, PendingReply pending, Offset decided_at) {
  if (!call->end && pending.reply.status != 200) return retry(call);
  if (pending.records.empty()) return finish(call, std::move(pending.reply));
  if (log_.leads() && decided_at == log_.log_end_offset()) return write(call, pending);
  if (forward(call)) return;
  if (!node_.topic(kSchemasTopic) && !std::exchange(creating_, true))
    node_.ensure_topic(kSchemasTopic, lifetime_.guard([this](ErrorCode) { creating_ = false; }));
  retry(call);
}

/// Uncompressed records are in the log at once, so no other decision is carried out until they are replayed.
void SchemaRegistry::write(const CallPtr& call, const PendingReply& pending) {
  call->stage = Call::Stage::writing;
  call->sent_to = node_.node_id();
  const auto written = [this, call, reply = pending.reply](const Status& status) {
    const service::Request& r = *call->request;
    const bool refused = status.code() == ErrorCode::not_enough_replicas;
    if (const auto& audit = node_.services().audit; audit && !refused) {
      std::string flags;
      for (const char* name : {"permanent", "recursive"})
        if (r.method == "DELETE" && equals_ignore_case(query_value(r.query, name), "true"))
          flags.append(name).append("=true ");
      audit({{r.principal, r.address},
             call->operation.method,
             r.path.substr(0, 400),
             status.code(),
             flags + reply.body.substr(0, 200)});
    }
    if (call->sent_to != node_.node_id()) return;
    on_written(call, status ? reply : refused ? Result<service::Reply>(unavailable()) : status.error());
  };
  log_.write(pending.records, lifetime_.guard(written), wire::Compression::none);
}

/// False if nothing was sent; the call must then be retried.
bool SchemaRegistry::forward(const CallPtr& call) {
  const service::LeaderWay way{{kSchemasTopic, 0}, kForwardedMark, kWriteWait + kDecisionTimeMax};
  call->stage = Call::Stage::writing;
  call->sent_to = node_.leader(way.tp);
  service::Request request = *call->request;
  // Where no rights depend on it, the sender's name goes along for the audit log.
  if (call->user.empty() && !node_.authority.enforces())
    request.rights = {node_.authority, {request.principal, request.address}};
  return service::pass_on(node_, way, std::move(request),
                          lifetime_.guard([this, call, leader = call->sent_to](const Result<service::Reply>& reply) {
                            if (call->sent_to == leader) on_written(call, reply);
                          }));
}

/// After an error, the records may or may not be committed. After 503, a deletion has not been written.
void SchemaRegistry::on_written(const CallPtr& call, const Result<service::Reply>& reply) {
  if (call->stage != Call::Stage::writing) return;
  const bool deletes = call->request->method == "DELETE";
  if (!reply && deletes) {  // a second deletion of `latest` would take another version
    return finish(call, service::registry_refusal(
                            50002, "The leader has not confirmed the deletion; check whether it has happened"));
  }
  if (!reply || reply->status == 503) return retry(call);
  if (!deletes || reply->status != 200) return finish(call, *reply);
  call->result = *reply;
  call->stage = Call::Stage::paused;
  wake();
}

void SchemaRegistry::on_reset() {
  table_ = std::make_shared<SchemaTable>();
  unapplied_.clear();
  applied_ = 0;
  caught_up_once_ = false;
}

Status SchemaRegistry::replay(const wire::RecordView& record, bool again) {
  if (again) return {};
  service::StateRecord copy{std::string(as_string(*record.key)), std::nullopt};
  if (record.value) copy.value = Buffer::copy_of(*record.value);
  unapplied_.emplace_back(std::move(copy), record.timestamp);
  return {};
}

void SchemaRegistry::apply_records() {
  for (const auto& [record, timestamp] : std::exchange(unapplied_, {}))
    if (const Status applied = table_->replay(record, timestamp); !applied)
      WEIR_ERROR("{}: the record {} is skipped: {}", kSchemasTopic, json_text(record.key.substr(0, 200)),
                 applied.error().message());
  applied_ = log_.replayed_offset();
}

}  // namespace weir::broker::registry
