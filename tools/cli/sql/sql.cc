#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <fstream>
#include <iterator>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/printable.h"
#include "base/text/saved_text.h"
#include "processor/host/select/sql_api.h"
#include "processor/plan/explain.h"
#include "processor/plan/touches.h"
#include "processor/sql/obstacles.h"
#include "processor/sql/options/tuning_options.h"
#include "processor/sql/reference.h"
#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/sql/syntax/script_parts.h"
#include "processor/sql/syntax/variables.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"
#include "tools/cli/sql/select.h"
#include "tools/cli/sql/sql_report.h"
#include "tools/cli/sql/sql_savepoint.h"
#include "tools/cli/sql/sql_shell.h"
#include "tools/cli/sql/sql_tables.h"
#include "tools/cli/sql/submit.h"

/// `weir sql`: compiles a script locally, so that errors are reported with their position, then submits it to the
/// cluster and waits.
namespace weir::cli {
namespace {

struct SqlArgs : SubmitOptions {
  std::string script, text, file, docs;
  std::vector<std::string> variables;
  bool check = false, explain = false, follow = false;
};

/// Makes SCRIPT the file of that name if there is one, or if it looks like one, and else the text.
Status place_script(SqlArgs& args) {
  constexpr const char* kSpaces = " \t\r\n";
  // --var takes all the words that follow it.
  if (args.script.empty() && args.text.empty() && args.file.empty() && args.variables.size() > 1) {
    const std::string& last = args.variables.back();
    if (last.find('=') == std::string::npos || last.find_first_of(kSpaces) < last.find('=')) {
      args.script = last;
      args.variables.pop_back();
    }
  }
  if (args.script.empty()) return {};
  if (!args.text.empty() || !args.file.empty()) return usage("give only one of SCRIPT, -e \"SQL\" and -f FILE");
  const bool is_file = ::access(args.script.c_str(), F_OK) == 0 ||
                       args.script.find_first_of(kSpaces) == std::string::npos;
  (is_file ? args.file : args.text) = args.script;
  return {};
}

Result<std::string> read_script(const SqlArgs& args) {
  if (args.text.empty() == args.file.empty()) return usage("give either -e \"SQL\" or -f FILE");
  if (!args.text.empty()) return args.text;
  auto text = read_saved_text(args.file, processor::kScriptBytesMax);
  return text ? std::move(text) : usage(text.error().detail);
}

Result<std::map<std::string, std::string>> variables_of(const SqlArgs& args) {
  std::map<std::string, std::string> out;
  for (const std::string& v : args.variables) {
    size_t equals = v.find('=');
    if (equals == std::string::npos || equals == 0) return usage(fmt::format("--var {} is not KEY=VALUE", v));
    out[v.substr(0, equals)] = v.substr(equals + 1);
  }
  return out;
}

/// nullopt if the script is correct but has nothing to run.
Result<std::optional<processor::CompiledJob>> compile_script(const ClusterTables& script) {
  TRY(processor::check_script(script.sql));
  TRY_ASSIGN(auto statements, processor::parse_script(script.sql));
  if (statements.empty()) return usage("the script is empty");
  bool only_declares = false;
  auto job = script.compile(&only_declares);
  if (job) return std::optional(std::move(*job));
  if (only_declares) return std::optional<processor::CompiledJob>();
  return job.error();
}

/// Regenerates the tables in a page of the manual.
Status update_docs(const std::string& path) {
  std::ifstream in(path);
  if (!in) return usage(fmt::format("{} cannot be read", path));
  std::string page{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  TRY_ASSIGN(page, processor::update_reference(page));
  std::ofstream out(path);
  out << page;
  return out.flush() ? Status{} : failed(fmt::format("{} cannot be written", path));
}

void print_check(const SqlArgs& args, const ClusterTables& tables, const processor::CompiledJob& plan) {
  if (plan.purpose == processor::ScriptPurpose::rows) {
    const bool ends = std::ranges::all_of(plan.inputs, [&](const processor::InputPlan& in) {
      return in.table.source.bounded != processor::BoundedMode::unbounded ||
             (!args.follow && !in.table.generated && tables.table(in.table.name));
    });
    fmt::print("The script is valid: its SELECT {}.\n", ends ? "ends by itself" : "runs until Ctrl-C");
    return;
  }
  const auto inserts = std::count_if(plan.outputs.begin(), plan.outputs.end(),
                                     [](const auto& o) { return o.is_insert(); });
  fmt::print("The script is valid: job {}, {} statement{} to run, {}.\n",
             printable(args.name.empty() ? plan.name : args.name), inserts, inserts == 1 ? "" : "s",
             plan.bounded() ? "ends by itself" : "runs until it is dropped");
}

/// Does what the script asks for: runs a job, or prints rows or a plan.
Status run_script(const SqlArgs& args, const ClusterTables& tables, const std::atomic<bool>& stop) {
  const std::string& script = tables.sql;
  auto compiled = compile_script(tables);
  if (!compiled) return usage(compile_report(compiled.error(), tables, script, args.file));
  if (!*compiled) {
    fmt::print(
        "The script is valid, but only declares tables or settings: there is no INSERT INTO … SELECT to run, and "
        "nothing was stored.\n");
    return {};
  }
  processor::CompiledJob& plan = **compiled;
  for (const std::string& warning : plan.warnings) fmt::print(stderr, "weir: {}\n", printable(warning));
  if (args.explain || plan.purpose == processor::ScriptPurpose::plan) {
    fmt::print("{}\nAll steps run on the node that the cluster chooses for the job.\n",
               printable(processor::plan_text(processor::explain(plan)), "\n"));
    return {};
  }
  if (args.replace && plan.purpose == processor::ScriptPurpose::rows) return usage("--replace is for a job");
  if (args.check && args.replace) return show_replacement(args, script, plan);
  if (args.check) {
    TRY_ASSIGN(const std::string verdict, check_savepoint(args, plan));
    print_check(args, tables, plan);
    fmt::print("{}", verdict);
    return {};
  }
  if (plan.purpose != processor::ScriptPurpose::rows) {
    TRY(follow_savepoint(args, plan));
    return submit_job(args, script, plan);
  }
  for (const std::string& topic : processor::touches_of(plan).topics_read)
    if (is_secret_topic(topic))
      return usage("topic `" + topic + "` may hold passwords; `weir consume` prints it without them");
  for (const processor::InputPlan& in : plan.inputs)
    if (in.table.source.topics == processor::TopicChoice::pattern && !plan.bounded())
      fmt::print(stderr, "weir: a SELECT reads the topics that match `{}` now; only a job finds new ones\n",
                 printable(in.table.topic));
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  return run_select(client, tables, std::move(plan), {args.cluster.json, args.follow}, stop);
}

/// A syntax error may be the name of a topic that lacks its backticks, which only the cluster can tell.
Result<ClusterTables> tables_if_needed(const SqlArgs& args, const std::string& script) {
  Result<ClusterTables> tables = tables_for(args.cluster, script);
  if (tables || processor::parse_script(script)) return tables;
  const auto tokens = processor::tokenize(script);
  const bool declares = tokens &&
                        std::ranges::any_of(*tokens, [](const processor::Token& t) { return t.is("CREATE"); });
  return declares ? ClusterTables{script} : tables;
}

/// Fails with the obstacles of all parts of a script.
Status check_parts(const SqlArgs& args, const std::string& script, const std::vector<ClusterTables>& parts) {
  std::map<std::optional<processor::Position>, std::string> reports;
  for (const ClusterTables& part : parts) {
    const auto compiled = compile_script(part);
    if (compiled) continue;
    const std::string& text = parts.size() > 1 ? script : part.sql;
    reports[processor::position_of(compiled.error())] = compile_report(compiled.error(), part, text, args.file);
    for (const Error& e : processor::host::obstacles_of(part, compiled.error()))
      reports.try_emplace(processor::position_of(e), sql_report(e, text, args.file));
    if (reports.size() >= processor::kObstaclesMax) break;
  }
  if (reports.empty()) return {};
  std::string all;
  for (const auto& [at, report] : reports) all += (all.empty() ? "" : "\n") + report;
  if (reports.size() > 1)
    all += fmt::format("\nThe script has {}{} obstacles.",
                       reports.size() >= processor::kObstaclesMax ? "at least " : "", reports.size());
  return usage(all);
}

/// Ctrl-C ends a SELECT that another one follows, and otherwise the command.
Status run_parts(const SqlArgs& args, const std::vector<ClusterTables>& parts) {
  static std::atomic<bool> skips{false};
  for (const ClusterTables& part : parts) {
    const bool may_skip = &part != &parts.back() && !args.check && !args.explain &&
                          !processor::table_names(part.sql).writes;
    struct sigaction action {
    }, before{};
    action.sa_handler = [](int) { skips = true; };
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    skips = false;
    if (may_skip) ::sigaction(SIGINT, &action, &before);
    if (may_skip) fmt::print(stderr, "weir: the next SELECT begins when this one ends, or at Ctrl-C\n");
    const Status ran = run_script(args, part, skips);
    if (may_skip) ::sigaction(SIGINT, &before, nullptr);
    TRY(ran);
  }
  return {};
}

Status run_sql_command(const SqlArgs& args) {
  if (!args.docs.empty()) return update_docs(args.docs);
  auto with_args = [&](const ClusterTables& tables, const std::atomic<bool>& stop) {
    return run_script(args, tables, stop);
  };
  if (args.text.empty() && args.file.empty() && ::isatty(STDIN_FILENO)) return run_sql_shell(args.cluster, with_args);
  TRY_ASSIGN(std::string text, read_script(args));
  TRY_ASSIGN(auto variables, variables_of(args));
  auto script = processor::substitute_variables(text, variables);
  if (!script) return usage(sql_report(script.error(), text, args.file));
  const auto inquiry = processor::Inquiry::parse(*script);
  if (args.follow && (inquiry || processor::table_names(*script).writes)) return usage("--follow is for a SELECT");
  if (inquiry) return print_inquiry(args.cluster, *inquiry, {});
  std::vector<ClusterTables> parts;
  for (const std::string& part : processor::script_parts(*script)) {
    TRY_ASSIGN(parts.emplace_back(), tables_if_needed(args, part));
  }
  if (args.check || parts.size() > 1) TRY(check_parts(args, *script, parts));
  for (const std::string& note : processor::option_notes(*script)) fmt::print(stderr, "weir: {}\n", printable(note));
  return run_parts(args, parts);
}

}  // namespace

void add_sql(Command& app) {
  auto* cmd = app.add_subcommand(
      "sql", "Run Flink SQL: an INSERT as a cluster job, a SELECT locally; without a script, open a shell");
  auto args = std::make_shared<SqlArgs>();
  cmd->add_option("SCRIPT", &args->script, "Run this file, or this text if there is no such file");
  cmd->add_option("-e,--execute", &args->text, "Text of the script");
  cmd->add_option("-f,--file", &args->file, "File with the script; - is standard input");
  cmd->add_option("--var", &args->variables, "KEY=VALUE: replaces ${KEY} in the script; repeatable");
  cmd->add_option("--name", &args->name, "Name of the job (default: SET 'pipeline.name', else the table it writes to)");
  cmd->add_flag("--detach", &args->detach, "Return once a node has compiled and stored the job");
  cmd->add_flag("--replace", &args->replace,
                "Let the running job of that name go on with this script; with --check, only show what would change");
  cmd->add_flag("--check", &args->check,
                "Only compile the script, list all its obstacles, and compare it with its savepoint if it names one");
  cmd->add_flag("--explain", &args->explain, "Print the steps of the job instead of running it");
  cmd->add_flag("--follow", &args->follow, "Keep reading topics and the tables of jobs after their present end");
  cmd->add_option("--docs", &args->docs,
                  "Regenerate the tables in docs/use/sql.md, docs/use/sinks.md or docs/reference/functions.md");
  cmd->details(
      "A SELECT may read any topic, and the tables of the cluster's jobs, without CREATE TABLE:\n"
      "  weir sql 'SELECT * FROM orders LIMIT 10'\n"
      "SHOW TABLES lists them, and DESCRIBE t and SHOW CREATE TABLE t print the columns that are inferred.");
  add_cluster_options(*cmd, args->cluster);
  cmd->option("--timeout")
      ->help(fmt::format("Seconds to wait: for the end of a bounded job, else for the start (default: {} for the "
                         "start, and no limit for the end)",
                         kStartSeconds))
      ->show_default("");
  set_action(*cmd, [args]() -> Status {
    TRY(place_script(*args));
    return run_sql_command(*args);
  });
}

}  // namespace weir::cli
