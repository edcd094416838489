// Runs the queries of *.test files (README.md) and compares their rows with those in the file.
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "base/util/check.h"
#include "base/util/rng.h"
#include "base/wire/record_batch.h"
#include "processor/expr/text.h"
#include "processor/job/job_core.h"
#include "processor/job/scan_stage.h"
#include "processor/plan/explain.h"
#include "processor/plan/values.h"
#include "processor/sink.h"
#include "processor/source.h"
#include "processor/sql/binder.h"

namespace weir::processor {
namespace {

using Lines = std::vector<std::string>;

struct Query {
  std::string name, script;
  std::map<std::string, Lines> rows;  // by output topic, sorted
  std::string error;                  // not empty: the job fails in Flink
};

struct CaseFile {
  std::map<std::string, std::vector<Lines>> input;  // by topic: the records of each partition
  std::string tables;
  std::vector<Query> queries;
  std::string head;  // everything before the first query
};

CaseFile parse(std::istream& in) {
  CaseFile file;
  Lines* lines = nullptr;
  std::string* text = nullptr;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with("#")) {
      lines = nullptr, text = nullptr;
      std::istringstream words(line);
      std::string word, name;
      words >> word >> name;
      if (word == "#input") {
        lines = &file.input[name].emplace_back();
      } else if (word == "#tables") {
        text = &file.tables;
      } else if (word == "#query") {
        text = &file.queries.emplace_back().script;
        file.queries.back().name = line.substr(std::min(line.size(), word.size() + 1));
      } else if (word == "#rows") {
        lines = &file.queries.back().rows[name];
      } else if (word == "#error") {
        file.queries.back().error = line;
      }
    } else if (lines) {
      lines->push_back(line);
    } else if (text) {
      *text += line + '\n';
    }
    if (file.queries.empty()) file.head += line + '\n';
  }
  return file;
}

/// A row with its long floating-point numbers rounded to 12 digits: sums depend on the order of addition.
std::string rounded(const std::string& row) {
  std::string out;
  for (size_t i = 0; i < row.size();) {
    if (row[i] == '"') {
      size_t from = i++;
      while (i < row.size() && row[i] != '"') i += row[i] == '\\' ? 2 : 1;
      out.append(row, from, ++i - from);
      continue;
    }
    size_t end = std::min(row.find_first_not_of("+-.0123456789E", i), row.size());
    std::string number = row.substr(i, end - i);
    if (number.size() > 12 && number.find('.') != std::string::npos) {
      char digits[40];
      // Moved a little, so that a value that ends in 5 there is rounded the same way on both sides.
      std::snprintf(digits, sizeof digits, "%.12g", std::strtod(number.c_str(), nullptr) * (1 + 3e-14));
      append_double(out, std::strtod(digits, nullptr));
      i = end;
    } else {
      size_t n = std::max<size_t>(1, number.size());
      out.append(row, i, n);
      i += n;
    }
  }
  return out;
}

Lines comparable(Lines rows) {
  for (std::string& row : rows) row = rounded(row);
  std::sort(rows.begin(), rows.end());
  return rows;
}

struct Schedule {
  const char* name;
  size_t batch_rows;     // or a fortieth of a long partition
  bool restart;          // before every batch, from a checkpoint
  uint64_t seed;         // 0: partitions in turn, whole batches
  bool scanned = false;  // by the partitions' leaders, every other time
};
constexpr Schedule kSchedules[] = {{"plain", 1000, false, 0},
                                   {"restarted before every batch", 9, true, 5},
                                   {"partitions interleaved at random", 3, false, 11, true}};

/// Batches that the job's workers read by themselves.
class Stored final : public StoredBatches {
 public:
  explicit Stored(Buffer bytes) : bytes_(std::move(bytes)) {}
  size_t size() const override { return bytes_.size(); }
  Status read(Bytes into) override {
    std::copy_n(bytes_.data(), bytes_.size(), into.data());
    return {};
  }

 private:
  const Buffer bytes_;
};

/// What the leader of a partition gives the job's host for these batches (rows or groups), or their place in a file.
FetchedBatches scanned(const std::shared_ptr<const CompiledJob>& job, const JobCore& core, FetchedBatches batches,
                       SplitMix64& random) {
  if (!core.scan_plan(batches.input)) return batches;
  ScanPlan plan = *core.scan_plan(batches.input);
  if (random.chance(1, 3)) plan.to_windows.clear();
  if (random.chance(1, 3))
    return {batches.input, batches.partition, {}, nullptr, false, std::make_shared<Stored>(batches.bytes)};
  const PartitionProgress& at = core.partitions(batches.input)[static_cast<size_t>(batches.partition)];
  auto rows = ScanStage(job, static_cast<size_t>(batches.input), plan)
                  .scan({batches.partition, at.next_offset, at.end_offset, {batches.bytes}});
  if (!rows) return batches;
  CHECK(check_scanned_rows(*rows, plan, at.next_offset).ok(), "rows that a leader has written");
  return {batches.input, batches.partition, std::move(*rows), nullptr, true};
}

/// Feeds the input to a JobCore as the schedule says. Errors: of the job.
Result<std::vector<OutputRow>> run(const CaseFile& file, const std::shared_ptr<const CompiledJob>& job,
                                   const Schedule& schedule) {
  auto core = std::make_unique<JobCore>(job);
  std::vector<const std::vector<Lines>*> logs;
  static const std::vector<Lines> kEmpty(1), kOneRecord{{"{}"}};
  for (const InputPlan& input : job->inputs) {
    auto at = file.input.find(input.table.topic);
    const bool values = input.table.topic == kValuesTopic;
    logs.push_back(values ? &kOneRecord : at == file.input.end() ? &kEmpty : &at->second);
    std::vector<PartitionProgress> progress(logs.back()->size());
    for (size_t p = 0; p < progress.size(); ++p) progress[p].end_offset = static_cast<Offset>((*logs.back())[p].size());
    core->set_partitions(static_cast<int>(logs.size()) - 1, progress);
  }
  TRY(core->advance());
  SplitMix64 random(schedule.seed);
  std::vector<OutputRow> out;
  auto take = [&] {
    for (OutputRow& row : core->take_output()) out.push_back(std::move(row));
  };
  take();
  while (!core->finished()) {
    for (size_t i = 0; i < logs.size(); ++i) {
      for (size_t k = 0; k < logs[i]->size(); ++k) {
        size_t p = schedule.seed ? random.below(logs[i]->size()) : k;
        if (schedule.seed && random.chance(1, 3)) continue;
        const Lines& log = (*logs[i])[p];
        PartitionProgress at = core->partitions(static_cast<int>(i))[p];
        if (at.status == PartitionStatus::ended) continue;
        if (schedule.restart) {
          Buffer checkpoint = core->checkpoint();
          core = std::make_unique<JobCore>(job);
          TRY(core->restore(checkpoint));
        }
        auto from = static_cast<size_t>(at.next_offset);
        const size_t most = std::max(schedule.batch_rows, log.size() / 40);
        size_t rows = schedule.seed ? 1 + random.below(most) : most;
        wire::RecordBatchBuilder builder({.base_offset = at.next_offset});
        for (size_t r = from; r < std::min(log.size(), from + rows); ++r)
          builder.append(0, std::nullopt, as_bytes(log[r]));
        FetchedBatches batches{static_cast<int>(i), static_cast<PartitionId>(p), builder.build()};
        if (schedule.scanned && random.chance(1, 2)) batches = scanned(job, *core, std::move(batches), random);
        TRY(core->add({std::move(batches)}));
        take();
      }
    }
  }
  return out;
}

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
  for (size_t n = 0; n < steps.size(); ++n) {
    const PlanNode& node = job.nodes[n];
    if (node.as<SinkNode>() || steps[n].columns == node.types.size()) continue;
    return steps[n].title + " names " + std::to_string(steps[n].columns) + " of its " +
           std::to_string(node.types.size()) + " columns in\n" + plan_text(steps);
  }
  return "";
}

/// What is wrong with the query, or nothing.
std::string check(const CaseFile& file, Query& query, bool fill) {
  auto compiled = compile(file.tables + query.script);
  if (!compiled.ok()) {
    if (fill) query.rows.clear(), query.error = "#error " + std::string(compiled.error().message());
    return query.error.empty() ? "does not compile: " + std::string(compiled.error().message()) : "";
  }
  auto job = std::make_shared<const CompiledJob>(std::move(*compiled));
  if (std::string why = check_explanation(*job); !why.empty()) return why;
  std::vector<std::string> plain;
  for (const Schedule& schedule : kSchedules) {
    auto rows = run(file, job, schedule);
    if (!rows.ok()) {
      if (fill) query.rows.clear(), query.error = "#error " + std::string(rows.error().message());
      return query.error.empty() ? std::string(schedule.name) + ": fails: " + std::string(rows.error().message()) : "";
    }
    if (!query.error.empty() && !fill) return "gives rows, but Flink's answer is " + query.error.substr(1);
    auto got = by_topic(*job, *rows);
    if (fill) {
      query.rows = std::move(got), query.error.clear();
      return "";
    }
    for (auto& [topic, lines] : got) {
      Lines have = comparable(lines), want = comparable(query.rows[topic]), missing, surplus;
      std::set_difference(want.begin(), want.end(), have.begin(), have.end(), std::back_inserter(missing));
      std::set_difference(have.begin(), have.end(), want.begin(), want.end(), std::back_inserter(surplus));
      if (missing.empty() && surplus.empty()) continue;
      std::string why = std::string(schedule.name) + ": " + topic + " has " + std::to_string(have.size()) +
                        " rows, expected " + std::to_string(want.size());
      for (size_t i = 0; i < std::min<size_t>(missing.size(), 5); ++i) why += "\n  missing " + missing[i];
      for (size_t i = 0; i < std::min<size_t>(surplus.size(), 5); ++i) why += "\n  surplus " + surplus[i];
      return why;
    }
    std::vector<std::string> lanes = in_lanes(*job, std::move(*rows));
    if (plain.empty())
      plain = std::move(lanes);
    else if (lanes != plain)
      return std::string(schedule.name) + ": the rows have another order";
  }
  return "";
}

int run_files(int count, char** arguments) {
  bool fill = count > 1 && std::string_view(arguments[1]) == "--fill";
  int queries = 0, wrong = 0;
  for (int i = fill ? 2 : 1; i < count; ++i) {
    std::ifstream in(arguments[i], std::ios::binary);
    CaseFile file = parse(in);
    if (file.queries.empty()) {
      std::printf("%s: no queries\n", arguments[i]);
      ++wrong;
    }
    std::string filled = file.head.substr(0, file.head.rfind("#query"));
    for (Query& query : file.queries) {
      ++queries;
      std::string why = check(file, query, fill);
      if (!why.empty()) ++wrong, std::printf("%s: %s: %s\n", arguments[i], query.name.c_str(), why.c_str());
      filled += "#query " + query.name + '\n' + query.script;
      if (!query.error.empty()) filled += query.error + '\n';
      for (auto& [topic, rows] : query.rows) {
        filled += "#rows " + topic + '\n';
        for (const std::string& row : rows) filled += row + '\n';
      }
    }
    if (fill) std::ofstream(arguments[i], std::ios::binary) << filled;
  }
  std::printf("%d queries, %d wrong\n", queries, wrong);
  return wrong > 0 || queries == 0;
}

}  // namespace
}  // namespace weir::processor

/// run_cases FILE…: compares. run_cases --fill FILE…: writes Weir's rows into the files, to look at them.
int main(int count, char** arguments) { return weir::processor::run_files(count, arguments); }
