#include "tools/services/mirror/watch.h"

#include "base/metrics/exposition.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/util/shares.h"

namespace weir::mirror {

Watch::Watch(service::Node& node, const Host& host, StateStore& store, const Desk& desk, AskNodes ask_nodes)
    : node_(node), host_(host), store_(store), desk_(desk), ask_nodes_(std::move(ask_nodes)) {
  for (const auto& [name, state] : store.snapshot())
    for (const Incident& incident : incidents_of(*state, "deleted"))
      losses_.note(loss_of(name, incident), node.runtime.wall_now());
}

Watch::~Watch() {
  for (const auto* questions : {&waiting_, &served_})
    for (const Question& question : *questions) question.respond(service::error_reply(mirrors_unavailable()));
}

void Watch::wake() {
  if (!looking_) node_.runtime.arm_in(timer_, Duration(0));
}

void Watch::status(const std::string& mirror, const auth::Rights& rights, const service::Respond& respond) {
  constexpr size_t kQuestionsMax = 64;
  const auto user_of = [](const Question& question) { return question.rights.who().principal; };
  const Question question{mirror, rights, respond};
  if (!Shares::of(waiting_, user_of).has_room(user_of(question), kQuestionsMax))
    return respond(service::error_reply(ErrorCode::limit_reached));
  waiting_.push_back(question);
  wake();
}

void Watch::record(const std::string& mirror, const Incident& incident, const StateStore::Done& done) {
  Change change;
  if (const State* state = store_.find(mirror)) note_incident(*state, incident, change);
  if (incident.kind == "deleted" && !change.notes.empty()) {
    losses_.note(loss_of(mirror, *JsonFields::parse<Incident>(*change.notes[incident.key()])),
                 node_.runtime.wall_now());
    new_losses_.insert(incident.topic);
  }
  store_.save(mirror, change, done);
}

std::vector<MirrorFacts> Watch::facts() {
  service::Findings ledger;
  host_.loss_ledger.add_findings(ledger);
  std::set<std::string> open_losses = new_losses_;
  for (const service::Finding& loss : ledger.found)
    if (loss.kind == "records_uncopied") open_losses.insert(loss.subject);
  std::vector<MirrorFacts> all;
  for (const auto& [name, state] : store_.snapshot()) {
    all.push_back({.state = state,
                   .now_ms = mono_clock_ms(),
                   .activity = desk_.activity(name),
                   .open_losses = open_losses,
                   .authorized = is_authorized(node_, state->definition),
                   .safe_mode = node_.safe_mode});
    for (const auto& [topic, stored] : state->topics)
      if (const auto here = node_.topic(topic)) all.back().here.emplace_hint(all.back().here.end(), topic, *here);
  }
  return all;
}

void Watch::look() {
  looking_ = true;
  served_ = std::exchange(waiting_, {});
  ask_nodes_(term_.guard([this](std::vector<std::string> of_nodes) {
    const auto made = std::make_shared<std::vector<MirrorStatus>>();
    auto assess = [made, all = facts(), of_nodes = std::move(of_nodes), assessments = assessments_]() mutable {
      auto before = std::exchange(*assessments, {});
      for (MirrorFacts& one : all) {
        const std::string& name = one.state->definition.name;
        one.reports = reports_on(*one.state, of_nodes);
        assessments->insert(before.extract(name));
        made->push_back((*assessments)[name].look(one));
      }
    };
    work_.run(std::move(assess), [this, made] {
      latest_ = std::move(*made);
      looking_ = false;
      for (const Question& question : std::exchange(served_, {})) question.respond(reply_to(question));
      if (!waiting_.empty() || !latest_.empty() || !store_.snapshot().empty())
        node_.runtime.arm_in(timer_, std::chrono::milliseconds(waiting_.empty() ? 2000 : 50));
    });
  }));
}

service::Reply Watch::reply_to(const Question& question) const {
  MirrorList list{.last_backup_ms = store_.backup_ms()};
  for (MirrorStatus status : latest_) {
    if (status.name == question.mirror)
      return service::json_reply(JsonWriter().value(seen_by(std::move(status), question.rights)).take());
    status.topics.clear();
    list.mirrors.push_back(seen_by(std::move(status), question.rights));
  }
  return question.mirror.empty() ? service::json_reply(JsonWriter().value(list).take())
                                 : service::error_reply(no_such_mirror(question.mirror));
}

void Watch::add_findings(service::Findings& out) const {
  for (const MirrorStatus& status : latest_)
    if (store_.find(status.name)) add_findings_of(status, out.found);
}

void Watch::add_metrics(metrics::Exposition& out) const {
  using metrics::Metric;
  for (const MirrorStatus& m : latest_) {
    if (m.lag) out.add(Metric::mirror_lag, *m.lag, {m.name});
    if (m.behind_ms) out.add(Metric::mirror_behind, static_cast<double>(*m.behind_ms) / 1000, {m.name});
    if (m.sync_age_ms) out.add(Metric::mirror_sync_age, static_cast<double>(*m.sync_age_ms) / 1000, {m.name});
    std::map<std::string_view, int64_t> phases;
    for (const CopyStatus& topic : m.topics) ++phases[topic.phase];
    for (const auto& [phase, count] : phases) out.add(Metric::mirror_topics, count, {m.name, phase});
  }
}

void Watch::add_losses(std::vector<service::Loss>& out) {
  losses_.add_to(out, node_.runtime.wall_now());
  new_losses_.clear();
}

}  // namespace weir::mirror
