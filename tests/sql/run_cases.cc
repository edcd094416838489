// Runs the queries of *.test files (README.md) and compares their rows with those in the file.
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "processor/ops/operator.h"
#include "processor/plan/explain.h"
#include "processor/sql/binders/binder.h"
#include "tests/sql/case_file.h"
#include "tests/sql/case_run.h"

namespace weir::processor {
namespace {

enum class Mode : uint8_t {
  compare,    // with the rows in the file
  fill,       // the file gets the rows of the first schedule
  properties  // the file has no rows: the schedules must agree
};

/// By output topic; of an updating output only the last row of each key.
std::map<std::string, Lines> by_topic(const CompiledJob& job, const std::vector<OutputRow>& rows) {
  std::map<std::string, Lines> out;
  std::map<std::pair<int, std::string>, std::string> last;
  for (const OutputPlan& o : job.outputs) out[o.table.topic];
  for (const OutputRow& row : rows) {
    const OutputPlan& output = job.outputs[static_cast<size_t>(row.output)];
    if (output.table.upsert && row.deletes)
      last.erase({row.output, row.key.value_or("")});
    else if (output.table.upsert)
      last[{row.output, row.key.value_or("")}] = row.value;
    else
      out[output.table.topic].push_back(row.value);
  }
  for (auto& [key, value] : last) out[job.outputs[static_cast<size_t>(key.first)].table.topic].push_back(value);
  for (auto& [topic, lines] : out) std::sort(lines.begin(), lines.end());
  return out;
}

/// Rows that a restart or another interleaving must not change, in the order of their lane: those of tables that
/// change, and of joins of tables, only have to be the same in the end.
std::vector<std::string> in_lanes(const CompiledJob& job, std::vector<OutputRow> rows) {
  std::stable_sort(rows.begin(), rows.end(), [](const OutputRow& a, const OutputRow& b) {
    return std::tie(a.output, a.lane) < std::tie(b.output, b.lane);
  });
  std::vector<std::string> out;
  for (const OutputRow& row : rows)
    if (!job.outputs[static_cast<size_t>(row.output)].updating && row.lane != kUnorderedLane)
      out.push_back(std::to_string(row.lane) + '/' + std::to_string(row.sequence) + ' ' + row.value);
  return out;
}

/// Nodes explain every job. A step with too few or too many names would shift those of the steps behind a join.
std::string check_explanation(const CompiledJob& job) {
  const std::vector<PlanStep> steps = explain(job);
  if (plan_text(steps).empty()) return "has no explanation";
  for (size_t n = 0; n < steps.size(); ++n) {
    const PlanNode& node = job.nodes[n];
    if (node.as<SinkNode>() || steps[n].columns == node.types.size()) continue;
    return steps[n].title + " names " + std::to_string(steps[n].columns) + " of its " +
           std::to_string(node.types.size()) + " columns in\n" + plan_text(steps);
  }
  return "";
}

/// What is wrong with the job of a query, or nothing.
std::string check(const CaseFile& file, Query& query, const std::shared_ptr<const CompiledJob>& job, Mode mode) {
  if (std::string why = check_explanation(*job); !why.empty()) return why;
  std::vector<std::string> plain;
  for (const Schedule& schedule : kSchedules) {
    const std::string name = schedule.name;
    auto rows = run_case(file, job, schedule);
    if (!rows.ok()) {
      if (mode == Mode::fill) query.rows.clear(), query.error = "#error " + rows.error().message();
      return query.error.empty() ? name + ": fails: " + rows.error().message() : "";
    }
    const auto got = by_topic(*job, *rows);
    if (mode != Mode::compare && &schedule == kSchedules) query.rows = got, query.error.clear();
    if (mode == Mode::fill) return "";
    if (!query.error.empty()) return "gives rows, but Flink's answer is " + query.error.substr(1);
    for (const auto& [topic, lines] : got)
      if (const std::string why = row_difference(lines, query.rows[topic]); !why.empty())
        return name + ": " + topic + " has " + why;
    std::vector<std::string> lanes = in_lanes(*job, std::move(*rows));
    if (plain.empty())
      plain = std::move(lanes);
    else if (lanes != plain)
      return name + ": the rows have another order";
  }
  return "";
}

struct Tally {
  int queries = 0, wrong = 0, refused = 0;
};

void run_file(const std::string& path, Mode mode, Tally& tally) {
  std::ifstream in(path, std::ios::binary);
  CaseFile file = parse_case_file(in);
  if (file.queries.empty()) ++tally.wrong, std::printf("%s: no queries\n", path.c_str());
  for (Query& query : file.queries) {
    ++tally.queries;
    std::string why;
    if (auto job = compile(file.tables + query.script))
      why = check(file, query, std::make_shared<const CompiledJob>(std::move(*job)), mode);
    else if (mode == Mode::fill)
      query.rows.clear(), query.error = "#error " + job.error().message();
    else if (mode == Mode::properties && job.code() == ErrorCode::invalid_argument)
      ++tally.refused;
    else if (query.error.empty())
      why = "does not compile: " + job.error().message();
    if (!why.empty()) ++tally.wrong, std::printf("%s: %s: %s\n", path.c_str(), query.name.c_str(), why.c_str());
  }
  if (mode == Mode::fill) std::ofstream(path, std::ios::binary) << case_file_text(file);
}

int run_files(std::vector<std::string> arguments) {
  Mode mode = Mode::compare;
  if (std::erase(arguments, "--fill") > 0) mode = Mode::fill;
  if (std::erase(arguments, "--properties") > 0) mode = Mode::properties;
  Tally tally;
  for (const std::string& path : arguments) run_file(path, mode, tally);
  std::printf("%d queries, %d wrong", tally.queries, tally.wrong);
  if (mode == Mode::properties) std::printf(", %d refused", tally.refused);
  std::printf("\n");
  // Properties of scripts that do not compile prove nothing.
  return tally.wrong > 0 || tally.queries == 0 || tally.refused * 4 > tally.queries;
}

}  // namespace
}  // namespace weir::processor

/// run_cases [--fill | --properties] FILE…; see Mode.
int main(int count, char** arguments) { return weir::processor::run_files({arguments + 1, arguments + count}); }
