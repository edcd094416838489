#include "tools/services/mirror/desk.h"

#include <fmt/format.h>

#include "base/service/owner.h"
#include "base/text/diag.h"
#include "base/util/check.h"
#include "base/util/shares.h"
#include "tools/services/mirror/state/source.h"
#include "tools/services/mirror/tasks/actions.h"
#include "tools/services/mirror/tasks/back.h"
#include "tools/services/mirror/tasks/cutover.h"
#include "tools/services/mirror/tasks/late_writes.h"
#include "tools/services/mirror/tasks/verify.h"

namespace weir::mirror {
namespace {

constexpr Duration kDeskTick = std::chrono::milliseconds(500), kRoundPause = std::chrono::milliseconds(1500);
constexpr int kRoundRetryMs = 10'000, kTaskRetryMs = 45'000;

Result<TaskSummary> perform(Work& work, const std::string& action, const TaskOptions& options, Sync* sync) {
  const bool exists = !work.state().definition.name.empty();
  const Status aimed = exists ? work.aim_at(work.state().definition) : no_such_mirror(work.mirror());
  if (action == "stop") return stop_mirror(work, options);
  if (!aimed) return aimed.error();
  return action == "verify" ? verify(work, options)
         : action == "back" ? back(work, options)
                            : cutover(work, options, *sync);
}

void fail_task(TaskView& view, const Error& error) {
  view.error_code = static_cast<int32_t>(error.code);
  view.error = source_failure(error);
}

}  // namespace

struct Desk::Memory {
  Sync sync;
  std::optional<SyncReport> report;
  std::map<TopicPartition, Offset> read_to;
};

Desk::Desk(service::Node& node, const Host& host, StateStore& store, AskNodes ask_nodes)
    : node_(node), host_(host), store_(store), ask_nodes_(std::move(ask_nodes)) {
  for (const auto& [name, state] : store.snapshot()) rounds_of(name);
  node.runtime.arm_in(timer_, Duration(0));
}

std::vector<std::shared_ptr<Work>> Desk::cancel_all() {
  std::vector<std::shared_ptr<Work>> all;
  all.reserve(tasks_.size() + rounds_.size());
  for (const Submitted& task : tasks_) all.push_back(task.work);
  for (const auto& [name, rounds] : rounds_) all.push_back(rounds.work);
  std::erase(all, nullptr);
  for (const auto& work : all) work->cancel();
  return all;
}

Result<TaskView> Desk::submit(const std::string& mirror, const std::string& action, Order order,
                              const auth::Rights& rights) {
  if (order.id.empty()) order.id = fmt::format("{:016x}", node_.runtime.random().next());
  if (auto known = poll(mirror, order.id, rights)) return known;
  const State* state = store_.find(mirror);
  if (!state && action != "start" && action != "stop") return no_such_mirror(mirror);
  if (node_.safe_mode && action != "stop")
    return Error(ErrorCode::policy_violation, "mirror",
                 fmt::format("node {}, which runs the mirrors, is in safe mode; restart it without --safe-mode",
                             node_.node_id()));
  const auto is_seen = [&](const auto& topic) {
    return rights.may(auth::Operation::describe, auth::ResourceType::topic, topic.first);
  };
  if (state && !rights.unlimited() && !std::ranges::all_of(state->topics, is_seen))
    return Error(ErrorCode::topic_authorization_failed, "mirror", "this needs Describe on every topic of the mirror");
  const std::string user = service::share_holder(rights);
  Shares open;
  for (const Submitted& task : tasks_) open.take(task.user, task.view.ended() ? 0 : 1);
  if (!open.has_room(user, kTasksMax) || !Shares::of(tasks_, &Submitted::user).has_room(user, 16 * kTasksMax))
    return Error(ErrorCode::limit_reached, "mirror", "too many commands for mirrors are running; try again later");
  const TaskView view{order.id, "waiting for other work on this mirror"};
  tasks_.push_back({mirror, action, user, std::move(order), rights, node_.runtime.now() + kLease, view});
  dispatch();
  return poll(mirror, view.id, rights);
}

Result<TaskView> Desk::poll(const std::string& mirror, const std::string& id, const auth::Rights& rights, bool cancel) {
  const MonoTime now = node_.runtime.now();
  for (Submitted& task : tasks_) {
    if (task.mirror != mirror || task.view.id != id || task.user != service::share_holder(rights) || now >= task.until)
      continue;
    task.until = cancel ? now : now + kLease;
    if (task.work) cancel ? task.work->cancel() : task.work->show_progress(task.view);
    return task.view;
  }
  return Error(ErrorCode::resource_not_found, "mirror", "the task is not known, or no longer; submit it again");
}

Activity Desk::activity(const std::string& mirror) const {
  Activity out;
  for (const Submitted& task : tasks_)
    if (task.mirror == mirror && task.work) out.tasks.push_back(task.action);
  if (const auto found = rounds_.find(mirror); found != rounds_.end()) {
    out.synced = found->second.synced;
    out.sync_error = found->second.error;
    out.sync_age_ms = std::chrono::duration_cast<std::chrono::milliseconds>(node_.runtime.now() -
                                                                            found->second.synced_at)
                          .count();
  }
  return out;
}

Desk::Rounds& Desk::rounds_of(const std::string& mirror) {
  Rounds& rounds = rounds_[mirror];
  if (!rounds.memory) rounds = {.memory = std::make_shared<Memory>(), .synced_at = node_.runtime.now()};
  return rounds;
}

void Desk::dispatch() {
  if (!store_.leads()) return;
  const MonoTime now = node_.runtime.now();
  tasks_.remove_if([&](const Submitted& task) { return now >= task.until && !task.work; });
  std::set<std::string> taken;  // the mirrors whose turn a task has, or waits for
  for (Submitted& task : tasks_) {
    if (now >= task.until) task.work->cancel();
    if (task.view.ended()) continue;
    if (task.action != "verify") {
      Rounds& rounds = rounds_of(task.mirror);
      // A round that waits for a lost source must not hold up the cutover.
      if (rounds.running && now >= rounds.due) rounds.work->cancel();
      if (!taken.insert(task.mirror).second || rounds.running || !store_.settled(task.mirror)) continue;
    }
    if (!task.work) begin(task);
  }
  std::erase_if(rounds_, [&](const auto& entry) {
    return !store_.find(entry.first) && !taken.contains(entry.first) && !entry.second.running;
  });
  for (auto& [name, rounds] : rounds_) {
    if (node_.safe_mode || taken.contains(name) || rounds.running || now < rounds.due || !store_.settled(name))
      continue;
    if (const Definition& definition = store_.find(name)->definition; is_authorized(node_, definition))
      begin_round(definition, rounds);
  }
  if (!tasks_.empty() || !rounds_.empty()) node_.runtime.arm_in(timer_, kDeskTick);
}

Result<std::shared_ptr<Work>> Desk::make_work(const std::string& mirror, const auth::Rights& rights, int retry_ms) {
  TRY_ASSIGN(client::ClientOptions local, host_.way());
  local.connection.request_timeout_ms = 10'000;
  local.connection.client_id = "weir-mirror";
  if (!rights.of_node()) local.connection.act_for = rights.who();
  local.retry_ms = retry_ms;
  return std::make_shared<Work>(node_, Work::Leader{store_, ask_nodes_, term_.watch()}, mirror, std::move(local));
}

void Desk::begin(Submitted& task) {
  CHECK(task.action == "verify" || store_.settled(task.mirror), "a turn begins from committed state", task.mirror);
  const auto work = make_work(task.mirror, task.rights, kTaskRetryMs);
  if (!work) return fail_task(task.view, work.error());
  if (task.action == "start") rounds_of(task.mirror).memory = std::make_shared<Memory>();
  const auto memory = task.action == "verify" ? nullptr : rounds_of(task.mirror).memory;  // verify has no turn
  const auto summary = std::make_shared<TaskSummary>();
  auto body = [summary, memory, action = task.action, order = std::exchange(task.order, {}),
               owner = service::owner_field(service::owner_for(task.rights))](Work& on) -> Status {
    TRY_ASSIGN(*summary, action == "start" ? start_mirror(on, order, owner, memory->sync, memory->report)
                                           : perform(on, action, order.options, memory ? &memory->sync : nullptr));
    return {};
  };
  (task.work = *work)->run(std::move(body), [this, &task, summary](const Status& result) {
    WEIR_INFO("mirror {}: {} {}", task.mirror, task.action,
              result && summary->problems.empty() ? "is done" : "has not succeeded");
    task.work.reset();
    if (result)
      task.view.summary = std::move(*summary);
    else
      fail_task(task.view, result.error());
    if (task.action == "start") {
      Rounds& rounds = rounds_of(task.mirror);
      rounds.work.reset();  // it acts for the former owner
      take_report(rounds);
    }
    if (task.action == "stop" && !store_.find(task.mirror)) rounds_.erase(task.mirror);
    dispatch();
  });
}

void Desk::begin_round(const Definition& definition, Rounds& rounds) {
  rounds.due = node_.runtime.now() + kRoundPause;
  if (!rounds.work) {
    const auto work = make_work(definition.name, rights_of_owner(node_, definition), kRoundRetryMs);
    if (!work) {
      rounds.error = source_failure(work.error());
      return;
    }
    rounds.work = *work;
  }
  rounds.running = true;
  const auto body = [memory = rounds.memory](Work& work) -> Status {
    TRY(work.aim_at(work.state().definition));
    TRY_ASSIGN(const auto cluster, work.source().metadata(std::vector<std::string>()));
    if (Definition known = work.state().definition; learn_brokers(known, cluster)) TRY(work.define(known));
    if (follows_source(work.state())) {
      TRY_ASSIGN(memory->report, memory->sync.round(work));
    }
    return find_late_writes(work, memory->read_to);
  };
  rounds.work->run(body, [this, &rounds](const Status& result) {
    rounds.running = false;
    rounds.due = node_.runtime.now() + kRoundPause;
    if (rounds.work->stopped()) {
      rounds.work.reset();
      rounds.memory->report.reset();
    } else if (!result) {
      rounds.error = source_failure(result.error());
    }
    take_report(rounds);
    dispatch();
  });
}

void Desk::take_report(Rounds& rounds) {
  auto report = std::exchange(rounds.memory->report, std::nullopt);
  if (!report) return;
  rounds.synced = std::make_shared<const SyncReport>(std::move(*report));
  rounds.synced_at = node_.runtime.now();
  rounds.error.clear();
}

void Desk::check_invariants() const {
  std::set<std::string> busy;
  for (const auto& [name, rounds] : rounds_)
    if (rounds.running) busy.insert(name);
  for (const Submitted& task : tasks_) {
    if (!task.work) continue;
    CHECK(!task.view.ended(), "a task that has ended has no thread", task.mirror, task.action);
    const bool has_turn = task.action == "verify" || busy.insert(task.mirror).second;
    CHECK(has_turn, "the tasks and rounds of one mirror take turns", task.mirror, task.action);
  }
}

}  // namespace weir::mirror
