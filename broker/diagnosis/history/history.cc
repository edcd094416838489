#include "broker/diagnosis/history/history.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/views/sight.h"
#include "broker/diagnosis/history/metadata_events.h"
#include "broker/diagnosis/history/range_route.h"

namespace weir::broker {
namespace {

constexpr Duration kHistoryTick = std::chrono::seconds(1);
/// An election takes less, and so does replaying the jobs from the beginning.
constexpr int kTicksToBeSure = 3;
constexpr uint64_t kTicksPerDamageCheck = 5;
constexpr WallMillis kNewJobMs = 10'000;
constexpr size_t kReasonBytesMax = 1000;

}  // namespace

History::History(LocalNode& node, const service::ServiceList& services, bool stored, bool stopped_cleanly)
    : node_(node),
      services_(services),
      stopped_cleanly_(stopped_cleanly),
      chronicle_(node, kHistoryTopic, Chronicle::window_for(node, EventLog::kLinesKept), stored, *this) {
  node.services().quorum.on_batch([this](const wire::RecordBatchView& batch, const auto& records, const auto& before) {
    for (const service::EventView& event : metadata_events(batch, records, before))
      note(fmt::format("{}@{}", batch.base_offset(), event.time_ms), event, true);
  });
}

void History::add_routes(service::RouteTable& routes) {
  const auto write = [this](const TimeRange& range, JsonWriter& out) {
    service::Sight sight(range.rights);
    const auto shown = [&](const service::EventView& event) { return sight.sees(event); };
    write_newest(out, "events", sight.of(log_.between(range.from_ms, range.to_ms, range.limit + 1, pending(), shown)),
                 range.limit);
  };
  routes.add(range_route("/v1/history", node_.runtime, chronicle_, write, service::kNoResource));
  routes.add({.method = "POST",
              .path = "/v1/history/drills",
              .permission = service::writes(auth::Operation::alter, service::cluster(auth::kDrills), auth::Quota::time),
              .handle = std::bind_front(&History::note_drill, this),
              .for_commands = true});
}

void History::note_drill(const service::Request& request, const service::Respond& respond) {
  constexpr size_t kNameBytesMax = 64;
  std::string run, fault, state;
  const Status parsed = JsonFields::parse(request.body, JsonFields::Check::names, [&](JsonFields& v) {
    v.field("run", run).field("fault", fault).field("state", state);
  });
  if (!parsed) return respond(service::error_reply(parsed.error()));
  if (run.empty() || fault.empty() || std::max(run.size(), fault.size()) > kNameBytesMax ||
      std::ranges::count(std::array{"began", "passed", "failed", "ended"}, state) == 0) {
    return respond(service::error_reply(
        400, "invalid_request",
        "give a 'run' and a 'fault' of 1 to 64 bytes, and the 'state' began, passed, failed or ended"));
  }
  node_.runtime.post([=, this] {
    note(run,
         {.time_ms = node_.runtime.wall_now(), .kind = service::EventKind::drill, .state = state, .subject = fault},
         false);
    // The drill may end this node next.
    chronicle_.sync(
        [respond](bool stored) { respond(service::json_reply(fmt::format(R"({{"stored":{}}})", stored))); });
  });
}

bool History::wants_diagnosis() const {
  return node_.services().image().controller == node_.node_id() || leaderless_ticks_ >= kTicksToBeSure;
}

void History::on_diagnosis(const service::DiagnosisView& diagnosis) {
  const WallMillis now = node_.runtime.wall_now();
  if (incidents_.missing(diagnosis, now).empty()) return;
  chronicle_.sync([this, now, seen = service::DiagnosisView{diagnosis.problems, diagnosis.incidents}](bool) {
    for (const service::EventView& event : incidents_.missing(seen, now)) {
      note(fmt::format("{}@{}", event.subject.value_or(""), event.time_ms), event, false);
      incidents_.replay(event, now);
    }
  });
}

void History::start() {
  chronicle_.start();
  // The metadata knows only brokers.
  if (std::ranges::count(node_.config.process_roles, "broker") == 0)
    note_own({.time_ms = node_.runtime.wall_now(),
              .kind = service::EventKind::node_up,
              .state = stopped_cleanly_ ? "" : "unclean"});
  node_.runtime.arm_in(timer_, kHistoryTick);
}

void History::stop(std::function<void()> done) {
  node_.runtime.disarm(timer_);
  chronicle_.stop();
  done();
}

const std::vector<service::EventView>& History::recent() {
  if (std::exchange(recent_version_, chronicle_.version()) != chronicle_.version())
    recent_ = log_.recent(EventLog::kRecentMax, pending());
  return recent_;
}

void History::take(Offset offset, std::string_view value) {
  auto event = parse_event(value);
  if (!event) return;
  event->seq = static_cast<uint64_t>(offset) + 1;
  incidents_.replay(*event, node_.runtime.wall_now());
  log_.add(std::move(*event));
}

void History::forget(Offset first) { log_.trim(static_cast<uint64_t>(first) + 1); }

std::vector<service::EventView> History::pending() const {
  std::vector<service::EventView> events;
  chronicle_.each_pending([&](std::string_view value) {
    if (auto event = parse_event(value)) events.push_back(std::move(*event));
  });
  return events;
}

void History::note(const std::string& cause, const service::EventView& e, bool shared) {
  // Nodes of different releases must agree on the key, so it has no part of the text.
  const std::string state = e.kind == service::EventKind::leader_change ? "" : e.state;
  std::string key = fmt::format("{} {} {} {} {} {} {}", cause, service::event_kind_name(e.kind), state,
                                e.node.value_or(kNoBroker), e.former_node.value_or(kNoBroker),
                                e.topics.empty() ? e.topic.value_or("") : e.topics[0], e.partition.value_or(-1));
  chronicle_.note({std::move(key), event_json(e), e.time_ms, shared});
}

void History::note_own(service::EventView event) {
  event.node = node_.node_id();
  note(std::to_string(event.time_ms), event, false);
}

void History::tick() {
  node_.runtime.arm_in(timer_, kHistoryTick);
  note_jobs();
  note_quorum();
  if (++ticks_ % kTicksPerDamageCheck == 0) note_damages();
}

void History::note_jobs() {
  using service::JobState;
  service::JobsView view{.time_ms = node_.runtime.wall_now()};
  for (service::Service* service : services_) service->add_jobs(view);
  const auto add = [this](const std::string& name, const SeenJob& job, JobState state, WallMillis since_ms,
                          WallMillis time_ms, const std::optional<std::string>& error = {}) {
    service::EventView event{
        .time_ms = time_ms, .kind = service::EventKind::job_state, .state = std::string(name_of(state)), .job = name};
    event.scope = job.scope;
    if (error) event.reason = error->substr(0, kReasonBytesMax);
    note(fmt::format("{}@{}@{}", name, job.created_ms, since_ms), event, true);
  };
  for (auto& [name, seen] : jobs_) ++seen.missed_ticks;
  for (const service::JobView& job : view.jobs) {
    const SeenJob is{job.created_ms.value_or(0), job.since_ms.value_or(0), job.state, job.scope()};
    const auto [at, first_sight] = jobs_.try_emplace(job.name, is);
    const SeenJob was = std::exchange(at->second, is);
    const bool replaced = was.created_ms != is.created_ms;
    if (replaced) add(job.name, was, JobState::dropped, 0, is.created_ms);
    if ((first_sight || replaced) && is.created_ms > 0) add(job.name, is, JobState::created, 0, is.created_ms);
    const bool changed = first_sight ? is.state == JobState::failed || view.time_ms - is.created_ms < kNewJobMs
                                     : replaced || was.state != is.state;
    if (!changed || is.state == JobState::starting) continue;
    // A job that has caught up keeps the time of its start.
    const bool timed = is.since_ms > 0 && (first_sight || is.since_ms != was.since_ms);
    add(job.name, is, is.state, is.since_ms, timed ? is.since_ms : view.time_ms,
        job.handover ? job.handover->flink_url : job.error);
  }
  std::erase_if(jobs_, [&](const auto& named) {
    if (named.second.missed_ticks < kTicksToBeSure) return false;
    add(named.first, named.second, JobState::dropped, 0, view.time_ms - (kTicksToBeSure - 1) * 1000);
    return true;
  });
}

void History::note_quorum() {
  leaderless_ticks_ = node_.services().image().controller == kNoBroker ? leaderless_ticks_ + 1 : 0;
  if (leaderless_ticks_ == 1) leaderless_since_ms_ = node_.runtime.wall_now();
  if (leaderless_ticks_ == kTicksToBeSure)
    note_own({.time_ms = leaderless_since_ms_, .kind = service::EventKind::quorum_lost});
}

/// Damaged records are repaired within moments, so replicas count how often they found any.
void History::note_damages() {
  replication::ReplicaManager& replicas = node_.services().replicas;
  if (damage_checks_.pending() > 0) return;
  std::erase_if(damages_, [&](const auto& counted) { return !replicas.find(counted.first); });
  std::vector<std::pair<Uuid, PartitionId>> changed;
  replicas.changed_since(std::exchange(changes_seen_, replicas.changes()), [&](const replication::Partition& replica) {
    changed.emplace_back(replica.topic_id(), replica.tp().partition);
  });
  if (changed.empty()) return;
  damage_checks_.add([this, &replicas, left = std::move(changed)]() mutable {
    if (!timer_.armed()) return false;  // it has stopped
    for (size_t i = 0; i < Slices::kEntries && !left.empty(); ++i, left.pop_back()) {
      const replication::Partition* replica = replicas.find(left.back().first, left.back().second);
      if (!replica) continue;
      const TopicPartition& tp = replica->tp();
      if (const int32_t damages = replica->view(node_.runtime.now()).damages; damages == 0)
        damages_.erase(tp);
      else if (std::exchange(damages_[tp], damages) < damages)
        note_own({0, node_.runtime.wall_now(), service::EventKind::replica_damaged, "", tp.topic, tp.partition});
    }
    return !left.empty();
  });
}

}  // namespace weir::broker
