#include "processor/host/routes/job_api.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "base/text/url_text.h"
#include "base/util/contain.h"
#include "processor/host/run/job_view.h"
#include "processor/host/table/job_rights.h"
#include "processor/host/table/script_fields.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/passwords.h"
#include "processor/table/file_options.h"

namespace weir::processor::host {
namespace {

constexpr Duration kCatchUpTimeout = std::chrono::seconds(4), kVerdictTimeout = std::chrono::seconds(20);
constexpr Duration kDropLook = std::chrono::seconds(2);  // well within the time that a command gives a request
constexpr size_t kOpenRequestsMax = 1000, kSubmissionsMax = 64, kJobIdBytesMax = 64, kJobNameBytesMax = 1024;
constexpr int64_t kSkipMax = int64_t{1} << 62;

service::Reply job_refusal(ErrorCode code, const std::string& why) {
  return service::error_reply(Error(code, "job", why));
}

service::Reply jobs_unavailable() {
  return job_refusal(ErrorCode::leader_not_available,
                     fmt::format("this node cannot reach the leader of {}, or is starting or stopping", kJobsTopic));
}

service::Reply refusal_in_safe_mode(BrokerId node) {
  return service::error_reply(
      503, "safe_mode", fmt::format("node {} is in safe mode and starts no job; start it without --safe-mode", node));
}

template <class T>
service::Reply job_document(const T& document, int status = 200) {
  return service::json_reply(JsonWriter().value(document).take(), status);
}

ShownScript shown_script(const std::string& stored, std::string shown) {
  const std::string_view written = processor::script_as_written(stored);
  const bool has_passwords = shown != written || shown.find("'***'") != std::string::npos || !require_passwords(shown);
  return {std::move(shown), has_passwords, written.size() == stored.size(),
          static_cast<int64_t>(marked_dialect(stored))};
}

SavepointDetails savepoint_details(const std::string& name, const JobSavepoint& s, bool with_script) {
  SavepointDetails out{name, s.job};
  if (!s.error.empty()) out.error = s.error;
  out.pending = s.wanted().has_value();
  if (s.checkpoint.empty()) return out;
  out.taken_ms = s.taken_ms;
  if (with_script) out.script = shown_script(s.sql, processor::hide_passwords(processor::script_as_written(s.sql)));
  return out;
}

JobStatus with_true_lag(JobStatus status, const service::Node& node) {
  if (node.ends) status.count_waiting(*node.ends);
  return status;
}

/// The newest dialect that the sender wants; none if it does not say.
Result<std::optional<Dialect>> wanted_dialect(const service::Request& request, const NewJob& job) {
  const std::string number = job.older_rules ? "1" : query_value(request.query, "dialect");
  if (number.empty()) return std::optional<Dialect>();
  if (number.size() != 1 || number[0] < '1' || number[0] > '9')
    return Error(ErrorCode::invalid_request, "job", "'dialect' must be a number from 1 to 9");
  return std::optional(static_cast<Dialect>(number[0] - '0'));
}

bool waits_for_verdict(const service::Request& request) { return query_value(request.query, "wait") != "false"; }

}  // namespace

JobApi::JobApi(service::Node& node, service::StateLog& log, const JobTable& table, JobScripts& scripts,
               const JobPlacer& placer)
    : node_(node), log_(log), table_(table), scripts_(scripts), placer_(placer), routes_(node, jobs_unavailable()) {}

service::Route JobApi::route(std::string method, std::string path,
                             const std::function<void(const Request&, const Respond&)>& serve) {
  const auto permission = method == "GET" ? service::reads(auth::Operation::describe, service::cluster(auth::kJobs),
                                                           auth::Quota::time)
                                          : service::writes(auth::Operation::alter, service::cluster(auth::kJobs),
                                                            auth::Quota::time);
  const auto handle = [this, serve](const Request& request, const Respond& respond) -> Status {
    const std::string& user = request.rights.who().principal;
    if (waits_.size() + catching_up_ >= kOpenRequestsMax && !open_.has_room(user, kOpenRequestsMax))
      return Error(ErrorCode::limit_reached, "job", "too many requests about jobs are open; try again");
    open_.take(user);
    const Respond counted = [this, alive = lifetime_.watch(), user, respond,
                             open = std::make_shared<bool>(true)](service::Reply reply) {
      if (alive && std::exchange(*open, false)) open_.release(user);
      respond(std::move(reply));
    };
    catch_up(counted, [=] { serve(request, counted); });
    return {};
  };
  return routes_.route(std::move(method), std::move(path), permission, handle);
}

void JobApi::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* method, const char* path, void (JobApi::*serve)(const Request&, const Respond&)) {
    routes.add(route(method, path, std::bind_front(serve, this)));
  };
  add("GET", "/v1/job-details", &JobApi::list);
  add("POST", "/v1/jobs", &JobApi::submit);
  add("POST", "/v1/jobs/NAME/pause", &JobApi::pause);
  add("POST", "/v1/jobs/NAME/resume", &JobApi::resume);
  add("POST", "/v1/jobs/NAME/move", &JobApi::move);
  add("DELETE", "/v1/jobs/NAME", &JobApi::drop);
  add("POST", "/v1/jobs/NAME/savepoints/SAVEPOINT", &JobApi::take_savepoint);
  add("DELETE", "/v1/savepoints/SAVEPOINT", &JobApi::drop_savepoint);
}

void JobApi::list(const Request& request, const Respond& respond) {
  const std::string job = query_value(request.query, "job"), savepoint = query_value(request.query, "savepoint");
  const bool all = job.empty() && savepoint.empty(), scripts = query_value(request.query, "scripts") == "true";
  service::Sight sight(request.rights);
  JobListing listing;
  for (const auto& [name, found] : table_.jobs())
    if ((all || name == job) && sight.sees(scripts_.scope(found.definition)))
      listing.jobs.push_back(details(found, scripts, sight));
  for (const auto& [name, found] : table_.savepoints())
    if ((all || name == savepoint) && sight.sees(scope_of(found.owner)))
      listing.savepoints.push_back(savepoint_details(name, found, scripts));
  if (!node_.ends) return respond(job_document(listing));
  node_.ends->refresh([&ends = *node_.ends, listing = std::move(listing), respond]() mutable {
    for (JobDetails& each : listing.jobs)
      if (each.status) each.status->count_waiting(ends);
    respond(job_document(listing));
  });
}

void JobApi::submit(const Request& request, const Respond& respond) {
  const auto asked = JsonFields::parse<NewJob>(request.body, JsonFields::Check::names);
  if (!asked) return respond(service::error_reply(asked.error()));
  if (asked->sql.empty()) return respond(job_refusal(ErrorCode::invalid_request, "'sql' must hold the script"));
  if (asked->id.size() > kJobIdBytesMax || url_encoded(asked->id) != asked->id)
    return respond(job_refusal(ErrorCode::invalid_request, "'id' may have up to 64 letters, digits, '-' and '_'"));
  if (node_.safe_mode) return respond(refusal_in_safe_mode(node_.node_id()));
  const auto wanted = wanted_dialect(request, *asked);
  if (!wanted) return respond(service::error_reply(wanted.error()));
  const Dialect dialect = std::min(wanted->value_or(kNewestDialect), kNewestDialect);
  JobDefinition job{asked->id, asked->name, marked_script(asked->sql, dialect)};
  job.created_ms = node_.runtime.wall_now();
  if (job.id.empty()) job.id = random_id();
  const auth::Rights& rights = request.rights;
  const std::string& sender = rights.who().principal;
  const auto id_is_taken = [&] { respond(job_refusal(ErrorCode::already_exists, "this id is taken; leave 'id' out")); };
  if (const auto open = std::ranges::find(submissions_, job.id, &Submission::id); open != submissions_.end())
    return rights.unlimited() || open->sender == sender ? open->responses.push_back(respond) : id_is_taken();
  for (const auto& [name, known] : table_.jobs()) {
    if (known.definition.id != job.id) continue;
    if (!rights.unlimited() && scope_of(known.definition.owner).owner != sender) return id_is_taken();
    const std::string_view sent = script_as_written(job.sql);
    if ((sent == script_as_written(known.definition.whole_sql()) || sent == known.shown_sql) &&
        (job.name.empty() || job.name == name))
      return await_start(known.definition, request, respond);
    return respond(job_refusal(ErrorCode::already_exists, "job " + name + " has this id; leave 'id' out"));
  }
  // The parts of a savepoint stay under the id of its job.
  for (const auto& [name, savepoint] : table_.savepoints())
    if (savepoint.job_id == job.id && !rights.unlimited()) return id_is_taken();
  // Compiling them starts their programs.
  if (!access_of_functions().lacking(rights).empty() && processor::declares_functions(job.sql))
    if (const Status allowed = access_of_functions().require(rights); !allowed)
      return respond(service::error_reply(allowed.error()));
  if (!Shares::of(submissions_, &Submission::sender).has_room(sender, kSubmissionsMax))
    return respond(job_refusal(ErrorCode::limit_reached, "too many jobs are being submitted; try again"));
  submissions_.push_back({job.id, sender, {respond}});
  const Respond finish = [this, id = job.id](const service::Reply& reply) {
    const auto open = std::ranges::find(submissions_, id, &Submission::id);
    if (open == submissions_.end()) return;
    for (const Respond& each : open->responses) each(reply);
    submissions_.erase(open);
  };
  compile(job, *wanted, request, finish);
}

void JobApi::compile(const JobDefinition& submitted, std::optional<Dialect> wanted, const Request& request,
                     const Respond& finish) {
  scripts_.check(
      submitted.sql, [this, job = submitted, wanted, request, finish](const Result<ScriptPtr>& script) mutable {
        const auth::Rights& rights = request.rights;
        const Dialect dialect = marked_dialect(job.sql);
        if (!script) {
          const Error& why = script.error();
          const std::string text = processor::hide_url_passwords(why.detail.empty() ? why.message() : why.detail);
          return finish(job_refusal(ErrorCode::invalid_argument, text));
        }
        const CompiledJob& plan = *(*script)->job;
        const bool replaces = query_value(request.query, "replace") == "true";
        const JobDefinition* old = replaces ? job_to_replace(job.name.empty() ? plan.name : job.name) : nullptr;
        // A job keeps its dialect for life.
        if (const Dialect own = old ? marked_dialect(old->sql) : dialect; own != dialect) {
          job.sql = marked_script(std::string(script_as_written(job.sql)), own);
          return compile(job, own, request, finish);
        }
        // A savepoint of dialect 2 has the types of that dialect.
        if (const auto from = table_.savepoints().find(savepoint_of(plan));
            !wanted && !old && dialect > Dialect::v0_2 && from != table_.savepoints().end() &&
            marked_dialect(from->second.sql) == Dialect::v0_2) {
          job.sql = script_to_store(script_as_written(job.sql), Dialect::v0_2);
          return compile(job, Dialect::v0_2, request, finish);
        }
        const auto whole = with_passwords(job, plan, rights);
        if (!whole) return finish(service::error_reply(whole.error()));
        if (*whole != script_as_written(job.sql)) {
          job.sql = marked_script(*whole, dialect);
          return compile(job, wanted, request, finish);
        }
        if (const Status admitted = admit(job, **script, rights); !admitted)
          return finish(service::error_reply(admitted.error()));
        catch_up(finish, [=, this, compiled = *script] {
          if (replaces && job_to_replace(job.name)) return replace(job, compiled, request, finish);
          if (query_value(request.query, "preview") == "true")
            return finish(job_document(ReplacementPreview{job.name}));
          store(job, savepoint_of(*compiled->job), request, finish);
        });
      });
}

/// The script of a new job, with the passwords of an earlier job in place of `***`.
Result<std::string> JobApi::with_passwords(const JobDefinition& job, const CompiledJob& plan,
                                           const auth::Rights& rights) const {
  const std::string_view script = script_as_written(job.sql);
  if (script.find("***") == std::string_view::npos) return std::string(script);
  std::vector<SealedLogins> known(table_.logins().all().begin(), table_.logins().all().end());
  for (const auto& [name, running] : table_.jobs())
    if (running.shown_sql != script_as_written(running.definition.whole_sql()))
      if (auto logins = SealedLogins::of(running.definition, job.id)) known.push_back(std::move(*logins));
  return with_known_passwords(script, job.name.empty() ? plan.name : job.name, rights, known);
}

std::string JobApi::random_id() {
  const uint64_t high = node_.runtime.random().next(), low = node_.runtime.random().next();
  return Uuid::from_random(high, low).to_string();
}

/// Gives a new job its name and its owner.
Status JobApi::admit(JobDefinition& job, const CompiledScript& script, const auth::Rights& rights) const {
  if (job.name.empty()) job.name = script.job->name;
  if (job.name.size() > kJobNameBytesMax)
    return Error(ErrorCode::invalid_argument, "job",
                 fmt::format("a job's name may have up to {} bytes", kJobNameBytesMax));
  TRY(require_passwords(script_as_written(job.sql)));
  job.keep_passwords_apart();
  job.spread = !script.writes_files;  // jobs may share a file
  job.owner = service::owner_for(rights, script.access);
  TRY(script.access.require(rights, &node_));
  return require_open_topics(script.access);
}

/// The name of a job that has ended is free.
void JobApi::store(const JobDefinition& job, const std::string& savepoint, const Request& request,
                   const Respond& respond) {
  const auth::Rights& rights = request.rights;
  const JobTable::Job* old = table_.find(job.name);
  const JobStatus& status = table_.status(job.name);
  if (const Status allowed = old ? require_control(rights, old->definition.owner, "job " + job.name) : Status();
      !allowed)
    return respond(service::error_reply(allowed.error()));
  if (const Status vacant = old ? table_.handover(old->definition.id).require_free() : Status(); !vacant)
    return respond(service::error_reply(vacant.error()));
  if (old && old->definition.has_ended(status) && status.files && status.files->pending_rows > 0) {
    const auto from = table_.savepoints().find(savepoint);
    if (from == table_.savepoints().end() || from->second.job_id != old->definition.id)
      return respond(job_refusal(
          ErrorCode::policy_violation,
          fmt::format(
              "the failed job {} has rows in files that are not published. Resume it, or start from its savepoint; "
              "`weir job drop {} --force` gives these rows up",
              job.name, shell_word(job.name))));
  }
  if ((old && !old->definition.has_ended(status)) || !storing_.insert(job.name).second) {
    const bool known = old && old->definition.owns(status) && !status.is_final();
    return respond(job_refusal(
        ErrorCode::already_exists,
        fmt::format("a job named {} {}; --replace gives it this script, `weir job drop {}` ends it, --name or SET "
                    "'pipeline.name' = '…' gives this one another name",
                    job.name, known ? "is " + std::string(name_of(status.state)) : "exists already",
                    shell_word(job.name))));
  }
  WEIR_INFO("job {} is submitted", job.name);
  const Respond failed = [this, name = job.name, respond](const service::Reply& reply) {
    storing_.erase(name);
    respond(reply);
  };
  keep_logins(old ? &old->definition : nullptr, failed, [=, this] {
    write(record_of(job), failed, [=, this] {
      storing_.erase(job.name);
      await_start(job, request, respond);
    });
  });
}

/// Stores the passwords of a job that is about to go, if there is one, and calls `then`.
void JobApi::keep_logins(const JobDefinition* job, const Respond& respond, const std::function<void()>& then) {
  const auto logins = job ? SealedLogins::of(*job, random_id()) : std::nullopt;
  logins ? write(logins->record(), respond, then) : then();
}

/// Responds once the job has read its first records or found none, has ended, or says what it waits for.
void JobApi::await_start(const JobDefinition& job, const Request& request, const Respond& respond) {
  const bool waits = waits_for_verdict(request);
  const auto current = [this, name = job.name, id = job.id]() -> const JobTable::Job* {
    const JobTable::Job* found = table_.find(name);
    return found && found->definition.id == id ? found : nullptr;
  };
  const auto decided = [this, current, waits, name = job.name] {
    const JobStatus& s = table_.status(name);
    const bool starts = s.state == JobState::created || s.state == JobState::starting || s.awaits_first_records;
    if (!waits || !current()) return true;
    const JobDefinition& d = current()->definition;
    return d.has_ended(s) || (d.owns(s) && s.replacements == d.replacements && (!starts || s.wait));
  };
  wait(decided, kVerdictTimeout, [this, current, rights = request.rights, respond, waits, name = job.name](bool) {
    if (!current())
      return respond(job_refusal(ErrorCode::already_exists, "job " + name + " was dropped or replaced meanwhile"));
    service::Sight sight(rights);
    const JobDetails now = details(*current(), false, sight);
    const JobState state = now.status ? now.status->state : JobState::none;
    if (state == JobState::failed && waits)
      return respond(
          service::error_reply(422, "job_failed", "job " + name + " failed: " + now.status->error.value_or("")));
    const bool runs = state == JobState::running && now.status->replacements == now.replacements;
    respond(job_document(now, runs || state == JobState::finished ? 201 : 202));
  });
}

void JobApi::pause(const Request& request, const Respond& respond) {
  const auto job = find_free(request);
  if (!job) return respond(service::error_reply(job.error()));
  change(request, record_of(paused(*job)), "Job " + job->name + " is pausing.", respond);
}

void JobApi::resume(const Request& request, const Respond& respond) {
  const auto again = [&]() -> Result<JobDefinition> {
    const std::string body = request.body.empty() ? "{}" : request.body;
    TRY_ASSIGN(const auto options, JsonFields::parse<ResumeOptions>(body, JsonFields::Check::types));
    if (options.skip < 0 || options.skip > kSkipMax || options.state_bytes_max < 0)
      return Error(ErrorCode::invalid_request, "job", "'skip' and 'state_bytes_max' must be from 0 to 2^62");
    TRY_ASSIGN(const JobDefinition job, find_free(request));
    if (const auto& owner = job.owner) TRY(owner->access.require(service::rights_of(node_, owner), &node_));
    return resumed(job, table_.status(job.name), options);
  }();
  if (!again) return respond(service::error_reply(again.error()));
  if (node_.safe_mode) return respond(refusal_in_safe_mode(node_.node_id()));
  change(request, record_of(*again), "Job " + again->name + " runs again.", respond);
}

void JobApi::move(const Request& request, const Respond& respond) {
  const auto options = JsonFields::parse<MoveOptions>(request.body.empty() ? "{}" : request.body,
                                                      JsonFields::Check::names);
  if (!options) return respond(service::error_reply(options.error()));
  const auto job = find_free(request);
  if (!job) return respond(service::error_reply(job.error()));
  if (!node_.topic(kJobStateTopic)) {
    if (node_.brokers().up < 2)
      return respond(job_refusal(ErrorCode::invalid_argument, "there is no other node to move the job to"));
    return node_.ensure_topic(kJobStateTopic, lifetime_.guard([=, this](ErrorCode code) {
      code == ErrorCode::none
          ? move(request, respond)
          : respond(service::error_reply(Error(code, "job", std::string("cannot create ") + kJobStateTopic)));
    }));
  }
  const auto planned = placer_.plan_move(*job, options->node);
  if (!planned) return respond(service::error_reply(planned.error()));
  WEIR_INFO("job {} moves to node {} ({})", job->name, node_.leader(partition_of_home(planned->home)),
            request.principal);
  write(record_of(job->id, *planned), respond, [=, this] { await_move(*job, *planned, request, respond); });
}

/// Responds once the job has arrived or, with `wait=false`, is on its way.
void JobApi::await_move(const JobDefinition& job, const JobMove& move, const Request& request, const Respond& respond) {
  const auto placement = [this, name = job.name, id = job.id] {
    const JobTable::Job* found = table_.find(name);
    return found && found->definition.id == id ? table_.placement(found->definition) : std::nullopt;
  };
  const auto decided = [placement, number = move.number, waits = waits_for_verdict(request)] {
    const auto now = placement();
    return !now || (now->number >= number && !(waits && now->from));
  };
  wait(decided, kVerdictTimeout, [this, placement, move, respond, name = job.name, rights = request.rights](bool) {
    const auto now = placement();
    if (now && now->number < move.number) return respond(jobs_unavailable());
    if (!now || now->home != move.home)
      return respond(
          job_refusal(ErrorCode::already_exists, "job " + name + " was dropped or moved elsewhere meanwhile"));
    service::Sight sight(rights);
    respond(job_document(details(*table_.find(name), false, sight), now->from ? 202 : 200));
  });
}

void JobApi::drop(const Request& request, const Respond& respond) {
  const auto job = find(request.names[0], request);
  if (!job) return respond(service::error_reply(job.error()));
  std::string said = "Job " + job->name + " is dropped.";
  if (const auto to = table_.handover(job->id).view())
    said += fmt::format(" Flink at {} keeps running it as job {}; stop that there.", to->flink_url, to->flink_job);
  const auto remove = [=, this] {
    keep_logins(&*job, respond, [=, this] { change(request, drop_record(job->name, job->id), said, respond); });
  };
  const Result<ScriptPtr>* script = scripts_.find(job->name);
  const auto to_files = [](const OutputPlan& out) { return writes_part_files(out.table); };
  const bool has_files = script && *script ? std::ranges::any_of((**script)->job->outputs, to_files)
                                           : table_.status(job->name).files.has_value();
  if (!has_files || query_value(request.query, "force") == "true") return remove();
  publish_files(*job, waits_for_verdict(request), respond, remove);
}

/// A pause does that. Calls `then` unless rows would stay hidden in the job's open part files.
void JobApi::publish_files(const JobDefinition& job, bool waits, const Respond& respond,
                           const std::function<void()>& then) {
  const auto stands = [this, job] {
    const JobStatus& s = table_.status(job.name);
    return !table_.has(job.name, job.id) ||
           (job.owns(s) && (s.is_final() || s.state == JobState::paused || s.state == JobState::stopped ||
                            (s.state == JobState::starting && s.wait && s.rows_out.value_or(0) == 0)));
  };
  const auto conclude = [this, job, waits, respond, then](bool in_time) {
    if (!serving_) return respond(jobs_unavailable());
    const JobStatus& s = table_.status(job.name);
    if (in_time && (s.id != job.id || !s.files || s.files->pending_rows == 0)) return then();
    if (!in_time && !waits) return respond(job_document(JobDetails{job.name, job.id, true}, 202));
    respond(job_refusal(
        ErrorCode::policy_violation,
        fmt::format("job {0} has rows in files that are not published, so it is {2}. `weir job show {1}` says what "
                    "holds it up; `weir job drop {1} --force` gives these rows up",
                    job.name, shell_word(job.name), in_time ? "not dropped until it has run again" : "only pausing")));
  };
  if (stands()) return conclude(true);
  const auto await = [=, this] { wait(stands, waits ? kVerdictTimeout : kDropLook, conclude); };
  job.paused ? await() : write(record_of(paused(job)), respond, await);
}

void JobApi::take_savepoint(const Request& request, const Respond& respond) {
  const auto job = find(request.names[0], request);
  if (!job) return respond(service::error_reply(job.error()));
  const std::string& name = request.names[1];
  const auto decided = [this, name, waits = waits_for_verdict(request)] {
    const auto found = table_.savepoints().find(name);
    return !waits || found == table_.savepoints().end() || !found->second.wanted();
  };
  const auto answer = [this, name, respond, of = job->name](bool) {
    const auto found = table_.savepoints().find(name);
    if (found == table_.savepoints().end())
      return respond(job_refusal(ErrorCode::not_found, "savepoint " + name + " was dropped meanwhile"));
    const JobSavepoint& s = found->second;
    if (!s.error.empty()) return respond(service::error_reply(422, "no_savepoint", "job " + of + ": " + s.error));
    respond(job_document(savepoint_details(name, s, false), s.wanted() ? 202 : 201));
  };
  JobSavepoint asked{.job = job->name, .job_id = job->id, .owner = job->owner};
  const auto old = table_.savepoints().find(name);
  if (old != table_.savepoints().end())
    if (const Status allowed = require_control(request.rights, old->second.owner, "savepoint " + name); !allowed)
      return respond(service::error_reply(allowed.error()));
  if (old != table_.savepoints().end() && !old->second.checkpoint.empty()) {
    asked = old->second;
    asked.next_job = job->name;
    asked.next_job_id = job->id;
    asked.error.clear();
  }
  write(record_of(name, asked), respond, [=, this] { wait(decided, kVerdictTimeout, answer); });
}

void JobApi::drop_savepoint(const Request& request, const Respond& respond) {
  const std::string& name = request.names[0];
  const auto found = table_.savepoints().find(name);
  if (found == table_.savepoints().end() || !service::Sight(request.rights).sees(scope_of(found->second.owner)))
    return respond(job_refusal(ErrorCode::not_found, "there is no savepoint " + name));
  if (const Status allowed = require_control(request.rights, found->second.owner, "savepoint " + name); !allowed)
    return respond(service::error_reply(allowed.error()));
  change(request, {"savepoint/" + name, std::nullopt}, "Savepoint " + name + " is dropped.", respond);
}

/// The job that a request is to change. With `id` and `revision`, a request that is late or repeated cannot change what
/// its sender has not seen.
Result<JobDefinition> JobApi::find(const std::string& name, const Request& request) const {
  const JobTable::Job* job = table_.find(name);
  const std::string id = query_value(request.query, "id"), revision = query_value(request.query, "revision");
  if (!job || (!id.empty() && id != job->definition.id) ||
      !service::Sight(request.rights).sees(scripts_.scope(job->definition)))
    return Error(ErrorCode::not_found, "job", "there is no job " + name);
  TRY(require_control(request.rights, job->definition.owner, "job " + name));
  if (!revision.empty() && revision != std::to_string(job->definition.revision))
    return Error(ErrorCode::already_exists, "job", "job " + name + " was changed meanwhile; try again");
  return job->definition;
}

/// The same, unless Flink has the job or is about to get it.
Result<JobDefinition> JobApi::find_free(const Request& request) const {
  TRY_ASSIGN(JobDefinition job, find(request.names[0], request));
  TRY(table_.handover(job.id).require_free());
  return job;
}

JobDetails JobApi::details(const JobTable::Job& job, bool with_script, service::Sight& sight) const {
  const JobDefinition& d = job.definition;
  JobDetails out{d.name, d.id, d.paused, d.created_ms, d.revision, d.state_bytes_max};
  const service::JobScope scope = scripts_.scope(d);
  out.owner = scope.owner;
  out.replacements = d.replacements;
  out.results = scripts_.results(d.name);
  if (const auto placement = table_.placement(d)) {
    const TopicPartition tp = partition_of_home(placement->home);
    const BrokerId leader = node_.leader(tp);
    out.home = {tp.topic, tp.partition, leader == kNoBroker ? std::nullopt : std::optional(leader), placement->pinned,
                placement->from.has_value()};
  }
  if (JobStatus status = table_.shown_status(d); d.owns(status))
    reduce_status(out.status.emplace(std::move(status)), scope, sight);
  out.handover = table_.handover(d.id).view();
  if (out.handover && !sight.sees_group(out.handover->group)) out.handover->group.clear();
  if (out.status && !d.paused) {
    const WallMillis now = node_.runtime.wall_now();
    const service::JobView view = job_view(d, with_true_lag(*out.status, node_), now);
    out.flow = flow_of(view, judge ? judge(view, now) : std::vector<service::ProblemView>(), now);
  }
  if (with_script) out.script = shown_script(d.sql, job.shown_sql);
  return out;
}

void JobApi::change(const Request& request, service::StateRecord record, const std::string& said,
                    const Respond& respond) {
  WEIR_INFO("{} {} ({})", request.method, request.path, request.principal);
  write(std::move(record), respond, [respond, said] {
    respond(service::json_reply(JsonWriter().begin_object().field("message", said).end_object().take()));
  });
}

/// Calls `then` when the table has the record. `respond` gets errors.
void JobApi::write(service::StateRecord record, const Respond& respond, const std::function<void()>& then) {
  log_.request(std::move(record), lifetime_.guard([this, respond, then](const Status& written) {
    written ? catch_up(respond, then) : respond(service::error_reply(written.error()));
  }));
}

/// Calls `then` when the table has all that is committed by now. `respond` gets errors.
void JobApi::catch_up(const Respond& respond, const std::function<void()>& then) {
  if (!serving_) return respond(jobs_unavailable());
  ++catching_up_;
  log_.catch_up(kCatchUpTimeout, [this, respond, then](const Status& current) {
    --catching_up_;
    if (!current) return respond(jobs_unavailable());
    const Status served = contain("request", [&] {
      then();
      return Status();
    });
    if (!served) respond(service::error_reply(served.error()));
  });
}

void JobApi::wait(std::function<bool()> ready, Duration limit, std::function<void(bool)> then) {
  if (!serving_ || ready()) return then(serving_);
  waits_.push_back({std::move(ready), node_.runtime.now() + limit, std::move(then)});
}

void JobApi::look() {
  for (Wait& w : std::exchange(waits_, {})) {
    const bool ready = serving_ && w.ready();
    if (ready || !serving_ || node_.runtime.now() >= w.until)
      w.then(ready);
    else
      waits_.push_back(std::move(w));
  }
}

void JobApi::stop() {
  serving_ = false;
  look();
  for (const Submission& open : std::exchange(submissions_, {}))
    for (const Respond& respond : open.responses) respond(jobs_unavailable());
}

}  // namespace weir::processor::host
