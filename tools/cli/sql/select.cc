#include "tools/cli/sql/select.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/printable.h"
#include "processor/host/link/lookup_databases.h"
#include "processor/host/link/registries.h"
#include "processor/host/select/rows/result_order.h"
#include "processor/host/select/select_run.h"
#include "processor/outside_wait.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/cli/session.h"
#include "tools/cli/sql/rows/live_query.h"
#include "tools/cli/sql/rows/result_table.h"
#include "tools/cli/sql/sql_tables.h"

namespace weir::cli {
namespace {

/// A query can start again until it has printed a row. So one over an inferred table holds back this much at first.
constexpr size_t kHeldOutputBytes = 4 << 20;

using processor::host::ClusterTable;
using processor::host::UnfitRecord;

void report_left_out(const processor::JobStats& stats, const std::string& first) {
  if (stats.rows_skipped > 0)
    fmt::print(stderr, "weir: left out {} record{} without a value, or with one that does not fit the columns{}\n",
               grouped(stats.rows_skipped), stats.rows_skipped == 1 ? "" : "s",
               first.empty() ? "" : "; the first is " + printable(first));
  if (stats.rows_late > 0)
    fmt::print(stderr, "weir: left out {} late record{}; a table with a longer WATERMARK delay waits for them\n",
               grouped(stats.rows_late), stats.rows_late == 1 ? "" : "s");
}

/// For the tables that a script declares. These leave out broken records only if they are told to.
void report_broken(const processor::JobStats& stats) {
  const int64_t broken = stats.rows_dropped + (stats.lookups ? stats.lookups->broken_records : 0);
  if (broken > 0)
    fmt::print(stderr, "weir: left out {} broken record{}; without 'ignore-parse-errors', the query says why\n",
               grouped(broken), broken == 1 ? "" : "s");
}

void report_input(const ClusterTables& tables, const processor::CompiledJob& query, const LiveQuery& live) {
  for (const processor::host::ClusterTable& table : tables.tables)
    for (const std::string& note : table.notes) fmt::print(stderr, "weir: {}\n", printable(note));
  for (const processor::InputPlan& input : query.inputs) {
    const processor::host::ClusterTable* table = tables.table(input.table.name);
    if (table && table->assumed && processor::host::LeftOut::mixes_text(input.table))
      fmt::print(stderr, "weir: a record of `{}` that is not a JSON object counts as a row whose fields are NULL\n",
                 printable(table->name));
  }
  if (!live.held_back().empty())
    fmt::print(stderr,
               "weir: the records behind an open transaction in {} are left out; `weir transaction ls` shows it\n",
               fmt::join(live.held_back(), ", "));
}

/// Returns the record for which the query has to start again, if it has printed nothing yet.
Result<std::optional<UnfitRecord>> print_select(client::Client& client, const processor::host::ClusterTables& tables,
                                                processor::CompiledJob plan, SelectOptions options,
                                                const std::atomic<bool>& stop) {
  for (processor::InputPlan& input : plan.inputs)
    if (!options.follow && tables.table(input.table.name)) processor::host::read_history(input.table);
  processor::host::LeftOut::set_aside(tables, plan);
  const processor::host::Registries registries{client::registry_transport(client.options()),
                                               processor::FileAccess::of_command()};
  const auto query = registries.connected(std::move(plan));
  using Changes = processor::host::SelectCore::Changes;
  // Programs that read JSON from tables of their own get every change.
  const bool only_result = (!tables.tables.empty() || !options.json) && query->bounded();
  processor::host::SelectCore select(
      query, only_result ? Changes::kept_by_key : Changes::given,
      {.around = {.databases = processor::host::databases_of(*query, processor::FileAccess::of_command())}});

  ResultTable::Options look{.json = options.json,
                            .order = processor::host::ResultOrder(*query),
                            .avoids_exponents = options.avoids_exponents,
                            .is_final = select.keeps_rows()};
  look.numbers_equal_rows = query->nodes[static_cast<size_t>(query->outputs[0].node)]
                                .as<processor::SinkNode>()
                                ->keeps_equal;
  if (winsize size{}; !select.keeps_rows() && ::isatty(STDOUT_FILENO) && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0)
    look.screen_lines = size.ws_row, look.screen_columns = size.ws_col;
  ResultTable table(query->outputs[0], look);
  LiveQuery live(client, select);
  TRY(processor::unless_unanswered([&] { return live.start(); }));
  std::string output;
  bool has_printed = false;
  const bool holds_output = query->bounded() && std::ranges::any_of(tables.tables, &ClusterTable::assumed);
  const auto print_output = [&] {
    show_progress("");
    if (!std::exchange(has_printed, true)) report_input(tables, *query, live);
    std::fwrite(output.data(), 1, output.size(), stdout);
    std::fflush(stdout);
    output.clear();
  };
  if (!holds_output) print_output();
  for (;;) {
    const bool none_yet = select.first_left_out().empty();
    const bool none_broken = select.job().stats().rows_dropped == 0;
    const bool all_fit = select.job().stats().misfits.count == 0;
    auto polled = processor::unless_unanswered([&] { return live.poll(); });
    if (select.unfit() && (!has_printed || table.size() == 0)) return select.unfit();
    if (!polled) print_output();
    TRY_ASSIGN(auto rows, std::move(polled));
    if (none_yet && !select.first_left_out().empty() && !query->bounded())  // such a query may never get to its report
      fmt::print(stderr, "weir: records that do not fit the columns are left out; the first is {}\n",
                 printable(select.first_left_out()));
    if (none_broken && !query->bounded() && select.job().stats().rows_dropped > 0)
      fmt::print(stderr, "weir: broken records are left out; without 'ignore-parse-errors', the query says why\n");
    if (all_fit && !query->bounded() && select.job().stats().misfits.count > 0)
      fmt::print(stderr, "weir: so far, {}\n", printable(processor::host::LeftOut::misfits_note(select.job())));
    const bool stopped = stop, finished = select.job().finished();
    if (select.keeps_rows() && (finished || stopped)) {
      TRY_ASSIGN(rows, select.take_final_rows());
      if (!finished)
        fmt::print(stderr, "weir: the query was stopped; the rows are those of the records that it had read\n");
    }
    const bool complete = query->rows_max && table.size() + rows.size() >= static_cast<size_t>(*query->rows_max);
    output += table.add(rows);
    if (stopped || complete || finished) break;
    if (output.size() > (has_printed ? 0 : kHeldOutputBytes)) print_output();
    if (!has_printed || table.size() == 0)
      show_progress(
          fmt::format("{} records read, no row yet; Ctrl-C ends the query", grouped(select.job().stats().rows_in)));
  }
  print_output();
  if (!options.json && shows_progress())
    fmt::print(stderr, "{} row{}\n", grouped(static_cast<int64_t>(table.size())), table.size() == 1 ? "" : "s");
  if (const std::string note = processor::host::LeftOut::misfits_note(select.job()); !note.empty())
    fmt::print(stderr, "weir: {}\n", printable(note));
  if (tables.tables.empty() && query->outputs.size() == 1)
    report_broken(select.job().stats());
  else
    report_left_out(select.job().stats(), select.first_left_out());
  return std::optional<UnfitRecord>();
}

}  // namespace

Status run_select(client::Client& client, const ClusterTables& tables, processor::CompiledJob plan,
                  SelectOptions options, const std::atomic<bool>& stop) {
  ClusterTables widened = tables;
  std::vector<processor::host::RecordPlace> also_sampled;
  for (;;) {
    TRY_ASSIGN(const std::optional<UnfitRecord> unfit, print_select(client, widened, std::move(plan), options, stop));
    if (!unfit) return {};
    if (!unfit->widen(also_sampled)) return unfit->error();
    TRY_ASSIGN(widened, ask_for_tables(client, tables.sql, also_sampled));
    TRY_ASSIGN(plan, widened.compile());
  }
}

}  // namespace weir::cli
