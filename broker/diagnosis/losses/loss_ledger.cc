#include "broker/diagnosis/losses/loss_ledger.h"

#include <algorithm>

#include <fmt/format.h>

#include <ranges>
#include "base/metrics/exposition.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/url_text.h"
#include "base/util/gather.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/share/share_sessions.h"

namespace weir::broker {
namespace {

constexpr const char* kLossAccountPath = "/v1/health/loss";
constexpr Duration kLossExchangeTimeout = 2s;
constexpr Duration kFindingsCachedFor = 300ms;  // by broker/diagnosis/status
constexpr Duration kJobGoneAfter = 60s;         // a host that is still loading lists no jobs

Error ledger_not_running() { return {ErrorCode::leader_not_available, "losses", "this node is starting or stopping"}; }

}  // namespace

LossLedger::LossLedger(LocalNode& node, const service::ServiceList& services, bool stored)
    : node_(node),
      services_(services),
      store_(node, book_, stored),
      routes_(node, service::error_reply(ledger_not_running())) {}

void LossLedger::start() {
  if (lifetime_.ended()) return;
  running_ = true;
  store_.start();
  // Other nodes may have taken an acknowledgement meanwhile, and they show what is open.
  if (node_.services().image().brokers.size() == 1) open_at_start_ = book_.findings(node_.runtime.wall_now());
  tick();
}

void LossLedger::stop(std::function<void()> done) {
  lifetime_.end();
  node_.runtime.disarm(timer_);
  if (std::exchange(running_, false)) {
    collect(store_.loaded());
    store_.stop();
  }
  done();
}

void LossLedger::tick() {
  node_.runtime.arm_in(timer_, 1s);
  collect(++ticks_ % 2 == 0 && store_.loaded());
  for (auto& [key, entry] : book_.entries)
    if (broker_.withdraw_returned(entry.account)) entry.unsent = entry.urgent = true;
  store_.tick();
  stalled_ = upkeep_.look();
}

void LossLedger::collect(bool of_services) {
  std::vector<service::Loss> losses = broker_.take();
  if (of_services) {
    close_orphans();  // before a new job adds to the account of its namesake
    for (service::Service* service : services_) service->add_losses(losses);
  }
  const size_t accounts = book_.entries.size();
  for (service::Loss& loss : losses) book_.add(std::move(loss), node_.runtime.wall_now());
  if (of_services && book_.entries.size() > accounts) close_orphans();  // notes which job a new account belongs to
}

void LossLedger::close_orphans() {
  const WallMillis now = node_.runtime.wall_now();
  service::JobsView jobs{.time_ms = now};
  if (std::ranges::any_of(book_.entries, [](const auto& e) { return !e.second.account.job.empty(); }))
    for (service::Service* service : services_) service->add_jobs(jobs);
  const replication::Partition* host = node_.services().replicas.find({kJobsTopic, 0});
  auto missing = std::exchange(job_missing_since_, {});
  for (auto& [key, entry] : book_.entries) {
    LossAccount& account = entry.account;
    bool gone = false;
    if (!account.group.empty()) {
      const auto led = node_.services().groups.find(account.group);
      gone = led && !(*led)->groups().contains(account.group);
    } else if (account.job.empty() || account.job != account.subject) {
      continue;
    } else if (const auto job = std::ranges::find(jobs.jobs, account.job, &service::JobView::name);
               job != jobs.jobs.end()) {
      if (job->created_ms.value_or(0) <= account.job_created_ms) continue;
      gone = std::exchange(account.job_created_ms, *job->created_ms) > 0;
      entry.unsent = true;
    } else if (host && host->leads() && host->high_watermark_known()) {
      const MonoTime since = missing.try_emplace(account.job, node_.runtime.now()).first->second;
      job_missing_since_[account.job] = since;
      gone = node_.runtime.now() - since >= kJobGoneAfter;
    }
    if (!gone || !account.finding(now)) continue;
    account.acknowledge(now);
    entry.unsent = entry.urgent = true;
  }
}

void LossLedger::look_at(const std::shared_ptr<const service::GroupsView>& groups) {
  if (running_ && store_.loaded()) unread_.look_at(groups);
}

std::vector<service::Finding> LossLedger::open_losses() const {
  // With ACLs, the reader of a group's loss may know only the topic of its latest part.
  const auto topic_name = [this](const Uuid& id) {
    const replication::TopicImage* topic = node_.authority.enforces() ? nullptr : node_.services().image().topic(id);
    return topic ? topic->name : "";
  };
  return store_.loaded() ? book_.findings(node_.runtime.wall_now(), topic_name) : open_at_start_;
}

void LossLedger::add_findings(service::Findings& findings) {
  std::ranges::move(open_losses(), std::back_inserter(findings.found));
  std::ranges::copy(stalled_, std::back_inserter(findings.found));
  node_.services().share_sessions.add_findings(findings);
}

void LossLedger::add_metrics(metrics::Exposition& out) {
  // A loss of unknown size counts as one, so that a rule can ask for more than zero.
  for (const service::Finding& loss : open_losses())
    out.add(metrics::Metric::losses, std::max<int64_t>(loss.count, 1), {loss.kind, loss.subject});
  node_.services().share_sessions.add_metrics(out);
}

// --- requests

void LossLedger::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* method, const char* path, service::Permission permission,
                       decltype(&LossLedger::acknowledge) handler) {
    const auto handle = [this, handler](const service::Request& request, const service::Respond& respond) {
      return running_ ? (this->*handler)(request, respond) : ledger_not_running();
    };
    routes.add(routes_.route(method, path, permission, handle));
  };
  const auto of_nodes = service::reads(auth::Operation::cluster_action, service::cluster(), auth::Quota::time);
  add("POST", "/v1/health/acknowledge", service::writes(auth::Operation::alter, service::cluster(), auth::Quota::time),
      &LossLedger::acknowledge);
  add("GET", kLossAccountPath, of_nodes, &LossLedger::send_account);
  add("GET", UnreadWatch::kPath, of_nodes, &LossLedger::send_removed);
}

Status LossLedger::acknowledge(const service::Request& request, const service::Respond& respond) {
  std::optional<std::string> kind, subject;
  TRY(JsonFields::parse(request.body, JsonFields::Check::names,
                        [&](JsonFields& in) { in.field("kind", kind).field("subject", subject); }));
  if (!kind || !subject) return Error(ErrorCode::invalid_request, "losses", "`kind` and `subject` are required");
  const LossBook::Key key{kind->substr(0, 100), subject->substr(0, 1000)};  // no loss has longer ones
  when_current(respond, [this, key, respond] {
    exchange(key, lifetime_.guard([this, key, respond] { commit_acknowledgement(key, respond); },
                                  [respond] { respond(service::error_reply(ledger_not_running())); }));
  });
  return {};
}

void LossLedger::when_current(const service::Respond& respond, const std::function<void()>& then) {
  if (!running_) return respond(service::error_reply(ledger_not_running()));
  store_.catch_up([=](const Status& current) { current ? then() : respond(service::error_reply(current.error())); });
}

void LossLedger::commit_acknowledgement(const LossBook::Key& key, const service::Respond& respond) {
  const LossAccount* known = book_.find(key);
  const auto loss = known ? known->finding(node_.runtime.wall_now()) : std::nullopt;
  if (!loss)
    return respond(
        service::error_reply(404, "not_found",
                             fmt::format("there is no open loss `{}` of `{}`. `weir health` shows each loss with the "
                                         "command that acknowledges it. If another problem is meant, mute it with "
                                         "`weir health mute KIND SUBJECT`",
                                         printable(key.first), printable(key.second))));
  LossAccount account = *known;
  account.acknowledge(node_.runtime.wall_now());
  JsonWriter body;
  body.begin_object().field("kind", key.first).field("subject", key.second).field("count", loss->count).end_object();
  commit(account, body.take(), respond);
}

void LossLedger::commit(const LossAccount& account, std::string json, const service::Respond& respond) {
  const LossBook::Key key{account.kind, account.subject};
  const std::function<void()> succeed = [respond, reply = service::json_reply(std::move(json))] { respond(reply); };
  store_.write(account, [=, this, alive = lifetime_.watch()](const Status& written) {
    if (!written) return respond(service::error_reply(written.error()));
    if (!alive) return succeed();
    exchange(key, lifetime_.guard([this, succeed] { delayed_.after(kFindingsCachedFor, succeed); }, succeed));
  });
}

void LossLedger::exchange(const LossBook::Key& key, const std::function<void()>& done) {
  const Gather<Status> all([done](const Status&) { done(); });
  const std::string query = fmt::format("kind={}&subject={}", url_encoded(key.first), url_encoded(key.second));
  const replication::ClusterVersion version = node_.services().quorum.cluster_version();
  for (const BrokerId id : std::views::keys(version.nodes)) {
    const replication::BrokerImage* broker = node_.services().image().broker(id);
    if (broker && broker->fenced) continue;
    node_.call(id, {"GET", kLossAccountPath, query}, kLossExchangeTimeout,
               [this, alive = lifetime_.watch(), part = all.part()](const Result<service::Reply>& reply) {
                 if (const auto account = LossStore::parse(reply ? reply->body : "");
                     alive && account && !account->sources.empty())
                   book_.merge(*account, false, node_.runtime.wall_now());
                 part.done();
               });
  }
  all.seal();
}

Status LossLedger::send_account(const service::Request& request, const service::Respond& respond) {
  const LossBook::Key key{query_value(request.query, "kind"), query_value(request.query, "subject")};
  collect(store_.loaded());
  store_.catch_up([this, key, respond](const Status&) {
    const LossAccount* known = book_.find(key);
    respond(service::json_reply(JsonWriter().value(known ? *known : LossAccount{key.first, key.second}).take()));
  });
  return {};
}

}  // namespace weir::broker
