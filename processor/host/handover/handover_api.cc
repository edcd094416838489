#include "processor/host/handover/handover_api.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "base/text/url_text.h"
#include "base/util/gather.h"
#include "processor/handover/handover.h"
#include "processor/host/handover/flink_readers.h"
#include "processor/host/handover/handover_keeper.h"

namespace weir::processor::host {
namespace {

constexpr Duration kHandoverStepTimeout = std::chrono::seconds(5);
constexpr size_t kPlansAtOnce = 8;

Error handover_not_yet(const JobDefinition& job) {
  return {ErrorCode::leader_not_available, "job",
          "job " + job.name + " is starting, moving or busy, or its node does not respond; try again"};
}

Error handover_is_over(const JobDefinition& job) {
  return {ErrorCode::already_exists, "job",
          fmt::format("this handover of job {} has ended: it was not renewed in time, another one came first, or the "
                      "job did not reach a checkpoint on its node. See `weir job show {}`, and try again",
                      job.name, shell_word(job.name))};
}

/// A refused handover is reported as the user's error.
Error handover_refusal(const Error& why) {
  return why.code == ErrorCode::unsupported ? Error(ErrorCode::invalid_argument, "job", why.detail) : why;
}

/// Everybody who sees the job sees this URL, so it loses its login and its query.
Status check_destination(HandoverRequest& asked) {
  static const RE2 kUrl(R"((?i:(https?://))(?:[^?#]*@)?([\w.:/~%\[\]+=,;-]{1,500})(?:[?#].*)?)"),
      kId(R"([\w.-]{1,128})");
  std::string scheme, rest;
  if (!RE2::FullMatch(asked.flink_url, kUrl, &scheme, &rest) || !RE2::FullMatch(asked.flink_job, kId))
    return Error(ErrorCode::invalid_request, "job",
                 "'flink_url' must be the gateway's URL, and 'flink_job' Flink's id of the job");
  asked.flink_url = scheme + rest;
  return {};
}

void describe_logs(const HandoverApi::Parts& parts, const std::vector<std::string>& topics,
                   std::function<void(Result<std::vector<HandoverLog>>)> done) {
  const auto describe = [&](size_t input, const std::function<void(Result<HandoverLog>)>& described) {
    const std::string& topic = topics[input];
    const size_t partitions = parts.node.topic(topic).value_or(service::Topic()).partitions;
    gather<service::Bounds>(
        partitions,
        [&](size_t p, const auto& found) {
          parts.partitions.bounds({topic, static_cast<PartitionId>(p)}, -1, found);
        },
        [described, compacted = partitions > 0 &&
                                parts.node.is_compacted(topic)](const Result<std::vector<service::Bounds>>& all) {
          if (!all) return described(all.error());
          HandoverLog log{.compacted = compacted};
          for (const service::Bounds& bounds : *all) log.log_start_offsets.push_back(bounds.log_start_offset);
          described(log);
        });
  };
  gather<HandoverLog>(topics.size(), describe, std::move(done));
}

/// Belongs to whichever thread the work is on.
struct HandoverDraft {
  ScriptPtr script;
  std::optional<JobPosition> position;  // a rehearsal does not wait for a job that is in a long step
  FlinkOptions flink;
  HandoverPlan plan{};
  HandoverReply reply{};

  Status begin(bool ignores_errors) {
    TRY_ASSIGN(plan, plan_handover(*script->job, ignores_errors));
    return {};
  }
  Status finish(const std::vector<HandoverLog>& logs) {
    const HandoverBoundary open{.summary = "The job is busy, so where Flink begins is found when it has stopped."};
    TRY_ASSIGN(const HandoverBoundary boundary, position ? find_boundary(*script->job, plan, *position, logs) : open);
    TRY_ASSIGN(const FlinkStatements made, flink_statements(*script->job, plan, boundary, flink));
    reply = {.mode = std::string(handover_kind_name(plan.kind)),
             .start = boundary.summary,
             .differences = plan.differences,
             .statements = made.setup,
             .explain = made.explain,
             .insert = made.insert};
    return {};
  }
};

}  // namespace

void HandoverApi::Call::reply(HandoverState state, HandoverReply document) const {
  document.state = state;
  document.attempt = asked.attempt;
  document.client_id = flink_client_id(asked.attempt);
  document.lease_ms = HandoverKeeper::kLease / std::chrono::milliseconds(1);
  respond(service::json_reply(JsonWriter().value(document).take()));
}

void HandoverApi::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* method, const char* path, void (HandoverApi::*serve)(const Call&)) {
    service::Route route = parts_.api.route(
        method, path, [this, serve](const service::Request& request, const service::Respond& respond) {
          const auto call = accept(request, respond, serve != &HandoverApi::plan);
          call ? (this->*serve)(*call) : respond(service::error_reply(call.error()));
        });
    route.permission.writes = serve != &HandoverApi::plan;
    routes.add(std::move(route));
  };
  add("POST", "/v1/jobs/NAME/handover/plan", &HandoverApi::plan);
  add("POST", "/v1/jobs/NAME/handover/hold", &HandoverApi::hold);
  add("POST", "/v1/jobs/NAME/handover/renew", &HandoverApi::renew);
  add("POST", "/v1/jobs/NAME/handover/commit", &HandoverApi::commit);
  add("POST", "/v1/jobs/NAME/handover/abort", &HandoverApi::abort);
}

Result<HandoverApi::Call> HandoverApi::accept(const service::Request& request, const service::Respond& respond,
                                              bool needs_attempt) const {
  TRY_ASSIGN(JobDefinition job, parts_.api.find(request.names[0], request));
  TRY_ASSIGN(auto asked, JsonFields::parse<HandoverRequest>(request.body, JsonFields::Check::types));
  if (!needs_attempt && asked.attempt.empty()) {
    const uint64_t tag = parts_.node.runtime.random().next();
    asked.attempt = parts_.table.handover(job.id).next_attempt(
        tag, static_cast<uint32_t>(parts_.node.runtime.random().next()));
  }
  if (!is_attempt(asked.attempt)) return Error(ErrorCode::invalid_request, "job", "'attempt' must be that of a plan");
  static const RE2 kAddresses(R"([\w.:,\[\]%-]+)");
  if ((!needs_attempt || !asked.bootstrap.empty()) && !RE2::FullMatch(asked.bootstrap, kAddresses))
    return Error(ErrorCode::invalid_request, "job", "'bootstrap' must be HOST:PORT,… as Flink reaches the nodes");
  return Call{request, respond, std::move(asked), std::move(job)};
}

HandoverState HandoverApi::state_of(const Call& call) const {
  const JobHandover& latest = parts_.table.handover(call.job.id);
  return latest.attempt == call.asked.attempt ? latest.state : HandoverState::none;
}

Status HandoverApi::require_ready(const JobDefinition& job) const {
  TRY(parts_.table.handover(job.id).require_free());
  if (job.owner) TRY(job.owner->access.require(service::rights_of(parts_.node, job.owner), &parts_.node));
  const JobStatus& status = parts_.table.status(job.name);
  const auto placement = parts_.table.placement(job);
  if (!job.owns(status) || !placement || placement->from) return handover_not_yet(job);
  if (status.state == JobState::running || (status.state == JobState::paused && job.paused && status.held.empty()))
    return {};
  if (!status.is_final() && (status.state == JobState::paused || !status.wait)) return handover_not_yet(job);
  return Error(ErrorCode::invalid_argument, "job",
               fmt::format("job {} {} {}, and only a running or paused job can be handed over; see `weir job show {}`",
                           job.name, status.is_final() ? "has" : "is", name_of(status.state), shell_word(job.name)));
}

/// Other nodes also ask the host for the statements of a job that is held.
void HandoverApi::plan(const Call& call) {
  if (state_of(call) != HandoverState::held)
    if (const Status ready = require_ready(call.job); !ready) return call.refuse(ready.error());
  statements(call, [call](HandoverReply document) { call.reply(HandoverState::planned, std::move(document)); });
}

void HandoverApi::hold(const Call& call) {
  if (state_of(call) != HandoverState::none) return renew(call);
  if (const Status ready = require_ready(call.job); !ready) return call.refuse(ready.error());
  ask_leader(call, HandoverState::held, [this, call] { report(call); });
}

void HandoverApi::renew(const Call& call) {
  if (state_of(call) != HandoverState::held) return report(call);
  ask_leader(call, HandoverState::held, [this, call] { report(call); });
}

void HandoverApi::commit(const Call& call) {
  Call checked = call;
  if (const Status valid = check_destination(checked.asked); !valid) return call.refuse(valid.error());
  if (state_of(call) != HandoverState::held) return report(call);
  if (parts_.table.status(call.job.name).held != call.asked.attempt) return call.refuse(handover_not_yet(call.job));
  ask_leader(checked, HandoverState::committed, [this, call] { report(call); });
}

void HandoverApi::abort(const Call& call) {
  const auto continues = [this, call] {
    const JobStatus& status = parts_.table.status(call.job.name);
    return state_of(call) != HandoverState::aborted || status.is_final() ||
           (status.held.empty() && status.state == (call.job.paused ? JobState::paused : JobState::running));
  };
  ask_leader(call, HandoverState::aborted, [this, call, continues] {
    if (state_of(call) == HandoverState::committed) return call.reply(HandoverState::committed);
    parts_.api.wait(continues, kHandoverStepTimeout, [call](bool) { call.reply(HandoverState::aborted); });
  });
}

/// Calls `then` when the attempt has that state, or cannot get it.
void HandoverApi::ask_leader(const Call& call, HandoverState state, const Then& then) {
  JobHandover wanted{call.asked.attempt, state, call.job.name};
  if (wanted.is_committed()) {
    wanted.flink_url = call.asked.flink_url;
    wanted.flink_job = call.asked.flink_job;
  }
  const auto decided = [this, wanted, id = call.job.id] { return !parts_.table.handover(id).leads_to(wanted); };
  // A table that is being replayed again says nothing, so the verdict is taken from one that has caught up.
  const Then conclude = [call, decided, then] { decided() ? then() : call.refuse(handover_not_yet(call.job)); };
  parts_.api.write(request_for(call.job.id, wanted), call.respond, [this, decided, conclude, respond = call.respond] {
    parts_.api.wait(decided, kHandoverStepTimeout,
                    [this, conclude, respond](bool) { parts_.api.catch_up(respond, conclude); });
  });
}

void HandoverApi::report(const Call& call) {
  const HandoverState state = state_of(call);
  const JobStatus& status = parts_.table.status(call.job.name);
  if (state == HandoverState::committed) return call.reply(HandoverState::committed);
  if (state != HandoverState::held || call.job.has_ended(status)) return call.refuse(handover_is_over(call.job));
  if (status.held != call.asked.attempt) return call.reply(HandoverState::holding);
  const Planned answer = [this, call, status](const HandoverReply& planned) {
    const std::string id = flink_client_id(call.asked.attempt);
    const auto judge = [this, call, status, planned, id](const Result<service::Reply>& listed) {
      const auto clients = JsonFields::parse<service::ClientsView>(listed && listed->status == 200 ? listed->body
                                                                                                   : "{}");
      const Result<ScriptPtr>* script = parts_.scripts.find(call.job.name);
      if (!clients || !script || !*script || !parts_.table.has(call.job.name, call.job.id))
        return call.refuse(handover_not_yet(call.job));
      if (const Status allowed = require_flink_rights(*clients, *(**script)->job, id, parts_.node.authority); !allowed)
        return call.refuse(allowed.error());
      HandoverReply document = planned;
      document.flink_reads = flink_reads_all(*clients, status);
      call.reply(HandoverState::held, std::move(document));
    };
    parts_.node.call(parts_.node.node_id(), {"GET", "/v1/clients", "prefix=" + id}, kHandoverStepTimeout,
                     lifetime_.guard(judge));
  };
  call.asked.bootstrap.empty() ? answer({}) : statements(call, answer);
}

/// Only the job's host knows its position.
void HandoverApi::statements(const Call& call, const Planned& then) {
  const bool held = state_of(call) == HandoverState::held || query_value(call.request.query, "held") == "true";
  const TopicPartition home = partition_of_home(parts_.table.holder(call.job).value_or(kMainHome));
  if (parts_.node.leader(home) != parts_.node.node_id()) {
    const service::LeaderWay way{home, fmt::format("held={}", held), 2 * kHandoverStepTimeout};
    service::Request passed{"POST", "/v1/jobs/" + url_encoded(call.job.name) + "/handover/plan",
                            "id=" + url_encoded(call.job.id), JsonWriter().value(call.asked).take(),
                            "application/json"};
    passed.rights = call.request.rights;
    const auto take = lifetime_.guard([call, then](const Result<service::Reply>& reply) {
      if (reply && reply->status != 200) return call.respond(*reply);
      const auto document = JsonFields::parse<HandoverReply>(reply ? reply->body : "");
      document ? then(*document) : call.refuse(handover_not_yet(call.job));
    });
    if (service::was_passed_on(call.request, way.mark) || !service::pass_on(parts_.node, way, std::move(passed), take))
      call.refuse(handover_not_yet(call.job));
    return;
  }
  if (held) {
    const JobPosition* position = parts_.scheduler.held_position(call.job.name, call.asked.attempt);
    return position ? statements_at(call, *position, then) : call.refuse(handover_is_over(call.job));
  }
  const auto position = std::make_shared<std::optional<JobPosition>>();
  parts_.scheduler.position(call.job.name, [this, position](const JobPosition& at) {
    *position = at;
    parts_.api.look();
  });
  parts_.api.wait([position] { return position->has_value(); }, kHandoverStepTimeout,
                  [this, call, position, then](bool) {
                    lifetime_.ended() ? call.refuse(handover_not_yet(call.job)) : statements_at(call, *position, then);
                  });
}

void HandoverApi::statements_at(const Call& call, const std::optional<JobPosition>& position, const Planned& then) {
  const Result<ScriptPtr>* script = parts_.scripts.find(call.job.name);
  const std::string& user = call.request.rights.who().principal;
  if (!script || !*script || !parts_.table.has(call.job.name, call.job.id) || !planning_.has_room(user, kPlansAtOnce))
    return call.refuse(handover_not_yet(call.job));
  planning_.take(user);
  const HandoverRequest& asked = call.asked;
  const std::string id = flink_client_id(asked.attempt);
  const auto draft = std::make_shared<HandoverDraft>(
      HandoverDraft{**script,
                    position,
                    {call.job.name, asked.bootstrap, id, id, asked.registry_url, asked.properties, asked.settings,
                     asked.parallelism}});
  const auto finish = [this, call, user, draft, then](const Status& made) {
    planning_.release(user);
    made ? then(draft->reply) : call.refuse(handover_refusal(made.error()));
  };
  const auto described = [this, draft, finish](const Result<std::vector<HandoverLog>>& logs) {
    logs ? parts_.scripts.work([draft, logs] { return draft->finish(*logs); }, finish) : finish(logs.error());
  };
  parts_.scripts.work([draft, ignores = call.job.ignore_errors] { return draft->begin(ignores); },
                      [this, draft, described, finish](const Status& planned) {
                        planned ? describe_logs(parts_, draft->plan.topics, described) : finish(planned);
                      });
}

}  // namespace weir::processor::host
