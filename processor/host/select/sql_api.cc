#include "processor/host/select/sql_api.h"

#include <re2/re2.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/saved_text.h"
#include "base/text/secret_policy.h"
#include "processor/plan/explain.h"
#include "processor/sql/flink_script.h"
#include "processor/sql/obstacles.h"
#include "processor/sql/options/tuning_options.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/passwords.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/table/topic_set.h"

namespace weir::processor::host {
namespace {

struct ScriptBody {
  std::string sql, bootstrap;
  std::vector<RecordPlace> also_sampled;
};

Result<ScriptBody> script_body(const service::Request& request, bool with_bootstrap = false) {
  ScriptBody body;
  TRY(JsonFields::parse(request.body, JsonFields::Check::names, [&](JsonFields& in) {
    in.field("sql", body.sql).field("also_sampled", body.also_sampled);
    if (with_bootstrap) in.field("bootstrap", body.bootstrap);
  }));
  if (body.sql.empty()) return Error(ErrorCode::invalid_request, "sql", "'sql' must hold the script");
  if (body.also_sampled.size() > UnfitRecord::kPlacesMax)
    return Error(ErrorCode::invalid_request, "sql",
                 fmt::format("'also_sampled' may name {} records", UnfitRecord::kPlacesMax));
  static const RE2 kAddresses(R"([\w.:,\[\]%-]+)");
  if (with_bootstrap && !RE2::FullMatch(body.bootstrap, kAddresses))
    return Error(ErrorCode::invalid_request, "sql", "'bootstrap' must be HOST:PORT,… as Flink reaches the nodes");
  body.sql = clean_text(body.sql);
  return body;
}

service::Reply script_mistake(const Error& error, const ClusterTables& tables, std::vector<Error> obstacles = {}) {
  JsonWriter w;
  const auto describe = [&w](const Error& e) {
    w.field("message", hide_url_passwords(e.detail.empty() ? e.message() : e.detail));
    if (const auto at = position_of(e)) w.field("line", at->line).field("column", at->column);
    w.end_object();
  };
  w.begin_object().key("error").begin_object().field("code", error_name(error.code));
  describe(error);
  if (obstacles.empty()) obstacles.push_back(error);
  w.key("obstacles").begin_array();
  for (const Error& e : obstacles) {
    w.begin_object();
    describe(e);
  }
  w.end_array();
  if (tables.writes && !tables.problem.empty() && !tables.tables.empty())
    w.field("declarations", tables.declarations()).field("sql", tables.script().text);
  return service::json_reply(w.end_object().take(), 400);
}

}  // namespace

std::vector<Error> obstacles_of(const ClusterTables& tables, const Error& first) {
  const SqlSession::Script whole = tables.script();
  std::vector<Error> found = find_obstacles(whole.text);
  for (Error& e : found) e = whole.in_statement(std::move(e));
  return with_first(first, std::move(found));
}

service::Reply explain_script(const ClusterTables& tables, const std::set<std::string>& topics,
                              const ScriptTrial& trial, const auth::Rights& rights) {
  const std::string script = tables.script().text;
  if (const Status fits = check_script(tables.sql); !fits) return script_mistake(fits.error(), tables);
  // Compiling them starts the operator's programs, which a request that only reads must not.
  if (declares_functions(script) && parse_script(script))
    return service::error_reply(Error(ErrorCode::unsupported, "sql",
                                      "a script with functions of your own is checked when its job starts; `weir sql "
                                      "--explain` prints its plan"));
  if (const Status tried = trial.run(script_to_store(script)); !tried) return script_mistake(tried.error(), tables);
  const Result<CompiledJob> job = tables.compile();
  if (!job) return script_mistake(job.error(), tables, obstacles_of(tables, job.error()));

  std::vector<service::JobStepView> steps;
  for (PlanStep& s : explain(*job))
    steps.push_back({std::move(s.title), std::move(s.details), std::move(s.keeps), std::move(s.inputs)});
  std::vector<std::string> missing;
  for (const InputPlan& in : job->inputs)
    for (const std::string& topic : named_topics(in.table))
      if (!topics.contains(topic) && rights.may(auth::Operation::read, auth::ResourceType::topic, topic))
        missing.push_back(topic);
  JsonWriter w;
  w.begin_object().field("name", job->name).field("bounded", job->bounded()).field("plan", steps);
  w.field("missing_topics", missing).field("notes", option_notes(tables.sql));
  if (job->purpose == ScriptPurpose::rows) w.field("as_job", tables.as_job(*job));
  return service::json_reply(w.end_object().take());
}

void add_sql_routes(service::RouteTable& routes, SelectHost& host) {
  using Request = service::Request;
  using Respond = service::Respond;
  using Found = SelectHost::Found;
  const auto read = service::reads(auth::Operation::read, service::kEachTopic, auth::Quota::fetch);
  const auto tables = [&host](const Request& request, const Respond& respond) {
    auto body = script_body(request);
    if (!body) return respond(service::error_reply(body.error()));
    host.look_at(
        request.rights, std::move(body->sql), true, respond,
        [](const Found& found) {
          ClusterTables lent = found.tables;
          if (SecretPolicy::of_process().serves_strangers) lent.refuse_private_tables();
          return service::json_reply(JsonWriter().value(lent).take());
        },
        std::move(body->also_sampled));
  };
  const auto topic = [&host](const Request& request, const Respond& respond) {
    const std::string& name = request.names[0];
    host.look_at(request.rights, Inquiry{.table = name}.query(), false, respond, [name](const Found& found) {
      const ClusterTable* table = found.tables.table(name);
      return table ? service::json_reply(JsonWriter().value(*table).take())
                   : service::error_reply(Error(ErrorCode::not_found, "sql", "there is no topic `" + name + "`"));
    });
  };
  const auto plan = [&host](const Request& request, const Respond& respond) {
    auto body = script_body(request);
    if (!body) return respond(service::error_reply(body.error()));
    host.look_at(request.rights, std::move(body->sql), true, respond, [](const Found& found) {
      return explain_script(found.tables, found.topics, found.trial, found.rights);
    });
  };
  const auto flink = [&host](const Request& request, const Respond& respond) {
    auto body = script_body(request, true);
    if (!body) return respond(service::error_reply(body.error()));
    host.look_at(request.rights, body->sql, true, respond, [bootstrap = body->bootstrap](const Found& found) {
      if (found.tables.only_describes) return script_mistake(found.tables.compile().error(), found.tables);
      const Status fits = check_script(found.tables.sql);
      const auto script = fits ? flink_script(found.tables.script().text, bootstrap) : fits.error();
      if (!script) return script_mistake(found.tables.script().in_statement(script.error()), found.tables);
      return service::json_reply(JsonWriter().begin_object().field("sql", *script).end_object().take());
    });
  };
  routes.add({.method = "POST", .path = "/v1/sql/tables", .permission = read, .handle = tables, .for_commands = true});
  routes.add({"GET", "/v1/sql/topics/TOPIC", read, topic});
  routes.add({"POST", "/v1/sql/explain", read, plan});
  routes.add({"POST", "/v1/sql/flink", read, flink});
}

}  // namespace weir::processor::host
