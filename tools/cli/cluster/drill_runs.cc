#include "tools/cli/cluster/drill_runs.h"

#include <array>
#include <thread>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "tools/cli/session.h"
#include "tools/cli/table.h"
#include "tools/cluster/known_clusters.h"
#include "tools/cluster/local_cluster.h"
#include "tools/drill/run_store.h"
#include "tools/drill/standard_client.h"

namespace weir::cli {
namespace {

struct DrillRunsArgs {
  std::string dir, run, other;
  bool json = false, wait = false;

  Result<std::string> cluster_dir() const {
    const auto known = cluster::KnownClusters::of_user();
    const std::vector<std::string> running = dir.empty() ? known.running() : std::vector{dir};
    if (running.size() > 1) return usage("several local clusters are running; choose one with --dir");
    const std::string chosen = running.empty() ? known.default_dir() : running[0];
    if (!cluster::LocalCluster(chosen).nodes().empty()) return chosen;
    return usage(fmt::format(
        "{} holds no cluster; drills are kept by the local cluster that they ran on, and --dir names it", chosen));
  }

  /// `which` is an id or the file of a report. If it is empty, `age` counts back from the newest run.
  Result<drill::Report> load(const std::string& which, size_t age = 0) const {
    const auto id = drill::parse_run_id(which);
    if (!id && !which.empty()) return drill::read_report(which);
    TRY_ASSIGN(const std::string found, cluster_dir());
    const drill::RunStore store(found);
    if (id) return store.load(*id);
    if (const std::vector<int64_t> ids = store.ids(); age < ids.size()) return store.load(ids[age]);
    return failed(fmt::format("this cluster has had {}; `weir drill run kill --dir {}` runs one",
                              age == 0 ? "no drill" : "fewer than two drills", shell_word(found)));
  }
};

std::string figure_text(const std::optional<int64_t>& n) { return n ? std::to_string(*n) : "-"; }
std::string outage_text(const std::optional<drill::Outage>& o) { return o ? std::to_string(o->all_ms) : "-"; }
std::string checked_count(const drill::Report& r, int64_t n) { return r.read_back ? std::to_string(n) : "-"; }
std::string start_text(const drill::Report& r) {
  return r.started_ms > 0 ? format_time(r.started_ms).substr(0, 19) : "-";
}

void print_reports(const std::vector<drill::Report>& reports, bool timeline) {
  JsonWriter w;
  w.begin_array();
  for (const drill::Report& report : reports) w.raw(report.json(timeline));
  fmt::print("{}\n", w.end_array().text());
}

Status list_runs(const DrillRunsArgs& args) {
  TRY_ASSIGN(const std::string dir, args.cluster_dir());
  const std::vector<drill::Report> runs = drill::RunStore(dir).all();
  Table table({">ID", "STARTED (UTC)", "DRILL", "OUTCOME", ">ACKNOWLEDGED", ">LOST", ">OUTAGE MS: WEIR", ">STANDARD",
               ">TUNED"});
  for (const drill::Report& r : runs) {
    const drill::Outages worst = r.worst();
    table.add({figure_text(r.id), start_text(r), r.drill, std::string(r.outcome()),
               std::to_string(r.records.acknowledged), checked_count(r, r.records.lost), outage_text(worst.weir),
               outage_text(worst.standard), outage_text(worst.tuned)});
  }
  if (args.json)
    print_reports(runs, false);
  else if (runs.empty())
    fmt::print("This cluster has had no drill; `weir drill run kill --dir {}` runs one.\n", printable(shell_word(dir)));
  else
    table.print();
  return {};
}

Result<drill::Report> show_run(const DrillRunsArgs& args, bool stop) {
  const bool is_kept = args.run.empty() || drill::parse_run_id(args.run);
  if ((stop || args.wait) && !is_kept) return usage("the id of a run is expected; `weir drill runs` lists them");
  TRY_ASSIGN(drill::Report report, args.load(args.run));
  if (stop) {
    TRY_ASSIGN(const std::string dir, args.cluster_dir());
    TRY(drill::RunStore(dir).ask_to_stop(*report.id));
  }
  while ((stop || args.wait) && report.state == drill::Report::State::running) {
    show_progress(fmt::format("drill {}: {}", *report.id, report.phase));
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    TRY_ASSIGN(report, args.load(std::to_string(*report.id)));
  }
  show_progress("");
  fmt::print("{}", args.json ? report.json() + "\n" : printable(report.text(), "\n"));
  return report;
}

std::vector<std::pair<std::string, std::string>> figures_of(const drill::Report& r) {
  const drill::Outages worst = r.worst();
  std::optional<int64_t> fault_ms, recovery_ms;
  for (const drill::Round& round : r.rounds) {
    if (round.end_ms) fault_ms = std::max(fault_ms.value_or(0), *round.end_ms - round.begin_ms);
    if (round.healed_ms && round.end_ms != round.healed_ms)
      recovery_ms = std::max(recovery_ms.value_or(0), *round.healed_ms - round.end_ms.value_or(0));
  }
  const auto checked = [](const auto& verdict) { return !verdict ? "-" : verdict->ok() ? "correct" : "WRONG"; };
  return {{"Drill", r.drill},
          {"Started (UTC)", start_text(r)},
          {"Outcome", std::string(r.outcome())},
          {"First fault", r.rounds.empty() ? "-" : r.rounds[0].fault},
          {"Faults", std::to_string(r.rounds.size())},
          {"Longest fault, in ms", figure_text(fault_ms)},
          {"Acknowledged", std::to_string(r.records.acknowledged)},
          {"Lost", checked_count(r, r.records.lost)},
          {"Doubled", checked_count(r, r.records.doubled)},
          {"Reordered", checked_count(r, r.records.reordered)},
          {"Torn", checked_count(r, r.records.torn)},
          {"Read, then gone", checked_count(r, r.records.vanished)},
          {"Commits that went back", checked_count(r, r.commits_went_back)},
          {"Transactions", checked(r.transactions)},
          {"Job", checked(r.job)},
          {fmt::format("Outage in ms: {}", drill::kWeirClientName), outage_text(worst.weir)},
          {fmt::format("Outage in ms: {}", drill::kStandardClient.name), outage_text(worst.standard)},
          {fmt::format("Outage in ms: {}", drill::kTunedClient.name), outage_text(worst.tuned)},
          {"Recovery after the fault, in ms", figure_text(recovery_ms)}};
}

Status compare_runs(const DrillRunsArgs& args) {
  TRY_ASSIGN(const drill::Report first, args.load(args.run, 1));
  TRY_ASSIGN(const drill::Report second, args.load(args.other));
  if (args.json) {
    print_reports({first, second}, true);
    return {};
  }
  const auto title = [](const drill::Report& r, const std::string& which) {
    return ">" + (which.empty() || drill::parse_run_id(which) ? "RUN " + figure_text(r.id) : printable(which));
  };
  Table table({"", title(first, args.run), title(second, args.other)});
  const auto left = figures_of(first), right = figures_of(second);
  for (size_t i = 0; i < left.size(); ++i) table.add({left[i].first, left[i].second, right[i].second});
  table.print();
  return {};
}

}  // namespace

void add_drill_runs(Command& drill) {
  const auto args = std::make_shared<DrillRunsArgs>();
  const auto add = [&](const char* name, const char* help) {
    Command* command = drill.add_subcommand(name, help);
    command->add_option("--dir", &args->dir, "Directory of the local cluster (default: the one that is running)");
    command->add_flag("--json", &args->json, "Print JSON");
    return command;
  };
  Command* runs = add("runs", "List the past drills of a local cluster, newest first")->alias("history");
  set_action(*runs, [args] { return list_runs(*args); });

  Command* show = add("show", "Print the report of a past or running drill");
  show->add_option("RUN", &args->run, "Id of a run, or a file written by --report (default: the newest run)")
      ->not_empty();
  show->add_flag("--wait", &args->wait, "Wait until the drill is over, and exit with 1 unless it passed");
  show->on_run([args] {
    const auto report = show_run(*args, false);
    return !report ? report_status(report.error()) : args->wait && !report->passed() ? 1 : 0;
  });

  Command* compare = add("compare", "Print the figures of two drills side by side");
  compare
      ->add_option("RUN", &args->run, "Id of a run, or a file written by --report (default: the run before the newest)")
      ->not_empty();
  compare->add_option("OTHER", &args->other, "Run or file for the second column (default: the newest run)")
      ->not_empty();
  set_action(*compare, [args] { return compare_runs(*args); });

  Command* stop = add("stop",
                      "End the running drill of a local cluster early, wait until it is over, and print its report");
  stop->add_option("RUN", &args->run, "Id of the run (default: the newest)")->not_empty();
  set_action(*stop, [args]() -> Status {
    TRY(show_run(*args, true));
    return {};
  });
}

}  // namespace weir::cli
