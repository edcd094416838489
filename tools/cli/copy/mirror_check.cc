#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "tools/admin/copy/exposure.h"
#include "tools/cli/copy/mirror_source.h"
#include "tools/cli/progress.h"
#include "tools/cli/table.h"
#include "tools/services/mirror/tasks/check.h"

namespace weir::cli {
namespace {

struct MirrorCheckArgs {
  ClusterOptions cluster;
  MirrorSourceArgs source;
  bool allow_public = false;
};

/// What holds for several names is said once.
void print_check_notes(const copy::Notes& notes, copy::Note::Level level, const char* title) {
  constexpr size_t kNamedMax = 20;
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> alike;
  for (const copy::Note& note : notes)
    if (note.level == level) alike[{note.kind, note.text}].push_back(note.name);
  if (!alike.empty()) fmt::print("\n{}:\n", title);
  for (auto& [what, names] : alike) {
    if (names.size() > kNamedMax + 1) {
      names[kNamedMax] = fmt::format("and {} more (--json names them)", names.size() - kNamedMax);
      names.resize(kNamedMax + 1);
    }
    const std::string about = names.back().empty() ? "" : fmt::format("{} {}: ", what.first, fmt::join(names, ", "));
    fmt::print("- {}\n", printable(about + what.second));
  }
}

void print_move_check(const mirror::CheckReport& report) {
  Table table({"TOPIC", ">PARTITIONS", ">REPLICAS", ">OFFSETS", ">SIZE"});
  for (const mirror::CheckedTopic& t : report.topics)
    table.add({t.name, grouped(t.partitions), grouped(t.replication_factor), grouped(t.offsets),
               t.bytes ? size_text(*t.bytes) : "unknown"});
  if (!table.empty()) fmt::print("{}\n", table.text());
  fmt::print("To copy: {}, {}, {}, {} and {}. Internal topics are left out.\n",
             count_text(std::ssize(report.topics), "topic"), count_text(std::ssize(report.groups), "group"),
             count_text(report.acls, "ACL"), count_text(report.quotas, "quota"),
             count_text(report.schemas, "schema version"));
  fmt::print("Disk needed for all replicas: {}{}.\n", report.disk_bytes ? size_text(*report.disk_bytes) : "unknown",
             report.free_bytes ? fmt::format("; the nodes here have {} free", size_text(*report.free_bytes)) : "");
  if (!report.compared)
    fmt::print("This assumes Weir's defaults; -b HOST:PORT compares with a running cluster of Weir.\n");
  print_check_notes(report.notes, copy::Note::Level::differs, "Different in Weir");
  print_check_notes(report.notes, copy::Note::Level::missing, "Not copied, or not checked");
  print_check_notes(report.notes, copy::Note::Level::blocks, "Blocks the move");
  if (report.ok()) fmt::print("\nNothing blocks the move. `weir mirror start NAME` with the same options begins it.\n");
}

Status run_mirror_check(const MirrorCheckArgs& args) {
  TRY_ASSIGN(const auto pattern, copy::TopicPattern::parse(args.source.topics));
  TRY_ASSIGN(const schema::Transport registry, args.source.registry_transport());
  TRY_ASSIGN(client::Client source, args.source.connect(args.cluster.timeout_s));
  Result<client::Client> local = connect(args.cluster);
  const Status reached = [&]() -> Status {
    if (!local) return local.error();
    TRY(local->metadata(std::vector<std::string>()));
    return {};
  }();
  const bool named = !args.cluster.bootstrap.empty() || !args.cluster.dir.empty();
  if (!reached && (named || reached.code() != ErrorCode::connection_failed))
    fmt::print(stderr, "weir: there is no cluster to compare with: {}\n", printable(explain(reached.error()), "\n"));
  std::optional<Progress> progress(std::in_place);
  const auto show = [&](const std::string& step) { progress->show("Checking the " + step); };
  TRY_ASSIGN(const auto report,
             mirror::check_move(source, reached ? &*local : nullptr, pattern, registry, args.allow_public, show));
  progress.reset();
  if (args.cluster.json)
    fmt::print("{}\n", JsonWriter().value(report).text());
  else
    print_move_check(report);
  return report.ok() ? Status() : failed("the move is blocked; the report says by what");
}

}  // namespace

void add_mirror_check(Command& mirror) {
  auto* cmd = mirror.add_subcommand("check", "Report what a move would copy and what would differ; changes nothing");
  auto args = std::make_shared<MirrorCheckArgs>();
  args->source.add_to(*cmd);
  cmd->add_flag("--allow-public", &args->allow_public, copy::kAllowPublicHelp);
  add_cluster_options(*cmd, args->cluster);
  set_action(*cmd, [args] { return run_mirror_check(*args); });
}

}  // namespace weir::cli
