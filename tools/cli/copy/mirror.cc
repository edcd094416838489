// `weir mirror`: a copy of another cluster with the same offsets. The nodes do the work (tools/services/mirror).
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "tools/admin/copy/exposure.h"
#include "tools/admin/copy/topic_pattern.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/cli/commands.h"
#include "tools/cli/copy/mirror_source.h"
#include "tools/cli/copy/mirror_task.h"
#include "tools/cli/next_command.h"
#include "tools/cli/table.h"
#include "tools/services/mirror/state/records.h"

namespace weir::cli {
namespace {

struct MirrorArgs {
  ClusterOptions cluster;
  std::string name, rate;
  MirrorSourceArgs source;
  mirror::TaskOptions options;
  double quiet_s = 0;
  bool yes = false;
};

void print_mirror_line(std::FILE* to, const std::string& label, const std::string& text) {
  fmt::print(to, "{}{}\n", label, printable(runnable(text)));
}

std::vector<std::string> copy_cells(const mirror::CopyStatus& s) {
  const char* none = s.phase == "copying" && s.partitions > 0 ? "unknown" : "-";
  return {s.name,
          s.phase,
          grouped(s.partitions),
          s.progress ? fmt::format("{}%", static_cast<int>(*s.progress * 100)) : none,
          s.lag ? grouped(*s.lag) : none,
          s.behind_ms ? duration_text(*s.behind_ms / 1000 * 1000) : none};
}

void print_mirror_details(const mirror::MirrorStatus& m) {
  Table topics({"TOPIC", "PHASE", ">PARTITIONS", ">COPIED", ">LAG", ">BEHIND"});
  for (const mirror::CopyStatus& topic : m.topics) topics.add(copy_cells(topic));
  fmt::print("\n{}", topics.empty() ? "" : topics.text() + "\n");
  if (!m.pattern.empty()) print_mirror_line(stdout, "Topics: ", m.pattern);
  if (!m.registry.empty()) print_mirror_line(stdout, "Registry: ", m.registry);
  if (!m.owner.empty()) print_mirror_line(stdout, "Owner: ", m.owner);
  if (m.rate > 0) fmt::print("Rate limit: {}/s\n", size_text(m.rate));
  if (m.sync_age_ms)
    fmt::print("Synchronized {} ago: {}, {}, {}, {}\n", duration_text(*m.sync_age_ms / 1000 * 1000),
               count_text(m.groups, "group"), count_text(m.acls, "ACL"), count_text(m.quotas, "quota"),
               count_text(m.schemas, "schema"));
  if (!m.tasks.empty()) fmt::print("Running: {}\n", fmt::join(m.tasks, ", "));
  for (const mirror::Remark& note : m.notes) print_mirror_line(stdout, "Note: ", note.message);
  if (m.ready)
    print_mirror_line(stdout, "",
                      fmt::format("Ready to cut over: `weir mirror cutover {} --dry-run` shows the plan.", m.name));
}

std::string time_left(const mirror::MirrorStatus& m) {
  if (m.ready) return "ready";
  if (m.phase != "copying" || m.partitions == 0 || m.left_ms == 0) return "-";
  return m.left_ms ? duration_text((*m.left_ms + 999) / 1000 * 1000) : "unknown";
}

Status show_mirrors(const MirrorArgs& args) {
  const bool all = args.name.empty();
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const std::string json, call_mirrors(client, "GET", all ? "" : "/" + args.name));
  TRY_ASSIGN(const auto list, JsonFields::parse<mirror::MirrorList>(all ? json : R"({"mirrors":[)" + json + "]}"));
  Table table({"MIRROR", "PHASE", ">PARTITIONS", ">COPIED", ">LAG", ">BEHIND", ">RATE", "SOURCE", ">LEFT"});
  int64_t problems = 0;
  for (const mirror::MirrorStatus& m : list.mirrors) {
    auto cells = copy_cells(m);
    cells.insert(cells.end(),
                 {m.bytes_rate ? size_text(static_cast<int64_t>(*m.bytes_rate)) + "/s" : "-", m.from, time_left(m)});
    table.add(cells);
    problems += std::ssize(m.problems);
  }
  if (args.cluster.json) {
    fmt::print("{}", json);
  } else if (table.empty()) {
    print_mirror_line(stdout, "", "There are no mirrors; `weir mirror start NAME --from HOST:PORT` starts one.");
  } else {
    table.print();
    if (!all) print_mirror_details(list.mirrors[0]);
    for (const mirror::MirrorStatus& m : list.mirrors)
      for (const mirror::Remark& problem : m.problems)
        print_mirror_line(stdout, all ? "Problem of " + m.name + ": " : "Problem: ", problem.message);
  }
  return problems == 0 ? Status()
                       : failed(fmt::format("{} {}", all ? "the mirrors have" : "the mirror has",
                                            count_text(problems, "problem")));
}

Result<mirror::Order> mirror_order(const MirrorArgs& args) {
  mirror::Order order{.options = args.options, .from = args.source.from};
  order.options.quiet_ms = static_cast<int64_t>(args.quiet_s * 1000);
  if (args.cluster.timeout_given) order.options.timeout_ms = int64_t{args.cluster.timeout_s} * 1000;
  order.options.topics = args.source.topics;
  if (const auto pattern = copy::TopicPattern::parse(order.options.topics); !pattern) return pattern.error();
  if (!order.from.empty()) TRY(client::parse_bootstrap(order.from));
  TRY_ASSIGN(order.secrets.all, args.source.secrets());
  if (args.rate.empty()) return order;
  TRY_ASSIGN(const int64_t rate, moves::parse_throttle(args.rate));
  order.rate = rate == moves::kNoThrottle ? 0 : rate;
  return order;
}

Status act_on_mirror(const MirrorArgs& args, Command& command) {
  TRY_ASSIGN(mirror::Order order, mirror_order(args));
  ClusterOptions cluster = args.cluster;
  cluster.timeout_s = std::max(cluster.timeout_s, 10);  // a shorter one is meant for the task, and not for each poll
  TRY_ASSIGN(client::Client client, connect(cluster));
  order.options.yes = args.yes;
  TRY_ASSIGN(const mirror::TaskSummary summary, run_mirror_task(client, args.name, command.name(), order));
  if (args.cluster.json) {
    JsonWriter json;
    summary.fields(json.begin_object().field("mirror", args.name).field("ok", summary.problems.empty()));
    fmt::print("{}\n", json.end_object().text());
  } else {
    if (args.options.dry_run)
      for (const std::string& step : summary.steps) print_mirror_line(stdout, "Plan: ", step);
    for (const std::string& warning : summary.warnings) print_mirror_line(stderr, "Warning: ", warning);
    for (const std::string& problem : summary.problems) print_mirror_line(stdout, "Problem: ", problem);
    for (const std::string& line : summary.lines) print_mirror_line(stdout, "", line);
  }
  if (summary.problems.empty()) return {};
  return failed(
      fmt::format("mirror {} has ended with {}", command.name(), count_text(std::ssize(summary.problems), "problem")));
}

}  // namespace

void add_mirror(Command& app) {
  auto* cmd = app.add_subcommand("mirror",
                                 "Copy a running Kafka or Weir with the same offsets, move over, and move back");
  add_mirror_check(*cmd);
  auto args = std::make_shared<MirrorArgs>();
  const auto add = [&](const char* name, const char* help) {
    auto* sub = cmd->add_subcommand(name, help);
    sub->add_option("NAME", &args->name, "The mirror's name")->check([](const std::string& text) {
      const Status valid = mirror::check_mirror_name(text);
      return valid ? "" : valid.error().detail;
    });
    add_cluster_options(*sub, args->cluster);
    return sub;
  };
  const auto add_task = [&](const char* name, const char* help) {
    auto* sub = add(name, help);
    sub->option("NAME")->required();
    sub->option("--timeout")->help("How long to wait without progress: seconds, or 5m or 1h")->show_default("60");
    set_action(*sub, [args, sub] { return act_on_mirror(*args, *sub); });
    return sub;
  };

  auto* start = add_task("start", "Start a mirror, or change one");
  args->source.add_to(*start);
  start
      ->add_option("--rate", &args->rate,
                   "Bytes per second for the whole mirror, such as 50MiB, or `off` (default: off)")
      ->value_name("SIZE")
      ->not_empty();
  start->details(
      "It returns once the topics exist and all nodes have reached the source; the copying continues.\n"
      "The credentials, with the key and trust stores, are read here and stored in the cluster.\n"
      "For a mirror that exists, what is not given stays as it is; a new --from needs --from-config again.");

  auto* status = add("status", "Show the progress and the problems of a mirror, or of all")->alias("ls");
  status->details("It exits with 1 if a mirror has a problem. A lag that shrinks is not one.");
  set_action(*status, [args] { return show_mirrors(*args); });

  auto* verify = add_task("verify", "Compare both sides record by record, and name the first difference");
  auto* cutover = add_task("cutover", "Wait until the source is quiet and copied, and make the topics writable here");
  auto* back = add_task("back", "Bring what was written since the cutover to the source, and set its groups");
  auto* stop = add_task("stop", "Remove a mirror; its topics keep their records and become writable");
  for (Command* sub : {verify, cutover, back})
    sub->add_option("--topics", &args->source.topics, copy::kTopicPatternHelp)
        ->value_name("PATTERN")
        ->check(start->option("--topics")->declared().check);
  for (Command* sub : {cutover, back}) {
    takes_time(
        sub->add_option("--quiet-for", &args->quiet_s, "How long nothing may be written or committed: seconds, or 5m"))
        ->show_default("6")
        ->real_range(0.001, 86'400);
    sub->add_flag("--split", &args->options.split, "Continue although an application also uses topics that stay");
  }
  cutover->add_flag("--force", &args->options.force,
                    "Continue although the source is lost or still in use; what is not copied stays behind");
  back->add_flag("--force", &args->options.force,
                 "Continue although the topics are still in use, or were written to at the source");
  for (Command* sub : {start, back})
    sub->add_flag("--allow-public", &args->options.allow_public, copy::kAllowPublicHelp);
  back->add_flag("--cancel", &args->options.cancel, "Give up the way back, and make the topics writable here again");
  stop->add_flag("--force", &args->options.force, "Stop although one side has records that the other lacks");
  stop->details(
      "After that there is no way back, and the copy cannot be continued. To move to this cluster, run `weir mirror "
      "cutover` first.");
  for (Command* sub : {cutover, back, stop}) {
    sub->add_flag(
        "-y,--yes", &args->yes,
        sub == stop ? "Stop without a cutover, if the copy is complete" : "Has no effect: this command does not ask");
    sub->add_flag("--dry-run", &args->options.dry_run, "Print the plan and its objections, and change nothing");
    std::vector<std::string> kinds;
    for (const mirror::AcceptKind& known : mirror::kAcceptKinds)
      if (known.action == sub->name()) kinds.emplace_back(known.kind);
    if (kinds.empty()) continue;
    sub->add_option("--accept", &args->options.accept, "Continue despite the objections of these kinds")
        ->value_name("KIND")
        ->separator(',')
        ->one_value_each()
        ->choices(kinds);
  }
}

}  // namespace weir::cli
