// Computes the expressions of a recording (README.md) and compares each value with Flink's.
#include <algorithm>
#include <cmath>
#include <fstream>
#include <iostream>
#include <list>
#include <set>
#include <sstream>

#include <re2/re2.h>

#include "base/util/check.h"
#include "processor/expr/text.h"
#include "processor/functions/registry.h"
#include "processor/sql/binders/binder.h"
#include "tests/sql/case_run.h"

namespace weir::processor {
namespace {

Lines between_tabs(const std::string& line) {
  Lines out;
  std::istringstream in(line);
  for (std::string field; std::getline(in, field, '\t');) out.push_back(field);
  return out;
}

/// The type of an expression and its value for each record, or only "refused". `table` is a line of the recording.
Lines compute(const Lines& table, const Lines& records, const std::string& expression) {
  const std::string format = table[1] == "json-iso" ? "json', 'json.timestamp-format.standard' = 'ISO-8601" : table[1];
  auto job = compile("SET 'parallelism.default' = '1'; SET 'table.local-time-zone' = '" + table[2] +
                     "'; CREATE TABLE t (" + table[3] +
                     ", n BIGINT METADATA FROM 'offset') WITH ('connector' = 'kafka', 'topic' = 't', "
                     "'errors.deadletterqueue.topic.name' = 'failed', 'format' = '" +
                     format +
                     "');"
                     "CREATE TABLE o WITH ('connector' = 'kafka', 'topic' = 'o', 'format' = 'json') AS SELECT n, " +
                     expression + " AS v FROM t;");
  if (!job) return {"refused"};
  Lines out(records.size() + 1, "fails");
  out[0] = type_name(job->outputs[0].table.columns[1].type);
  CaseFile file;
  file.input["t"] = {records};
  const auto rows = run_case(file, std::make_shared<const CompiledJob>(std::move(*job)), kSchedules[0]);
  CHECK(rows.ok(), "a record that fails is set aside", expression);
  for (const OutputRow& row : *rows) {
    if (row.output != 0) continue;
    const size_t offset = row.value.find(':') + 1, value = row.value.find(':', offset) + 1;
    out.at(std::stoul(row.value.substr(offset)) + 1) = row.value.substr(value, row.value.size() - value - 1);
  }
  return out;
}

/// Weir's types name neither lengths nor fields, and all of them may be NULL.
std::string as_weir_names_it(std::string type) {
  static const RE2 kText(R"((VAR)?CHAR\(\d+\))"), kBinary(R"((VAR)?BINARY\(\d+\))"), kNotNull(" NOT NULL");
  RE2::GlobalReplace(&type, kText, "STRING");
  RE2::GlobalReplace(&type, kBinary, "BYTES");
  RE2::GlobalReplace(&type, kNotNull, "");
  return type.starts_with("ROW<") ? "ROW" : type;
}

/// Java 17 writes some numbers with more digits than they need. The last bit of a transcendental function depends on
/// the library.
bool same_number(const std::string& expression, const std::string& type, const std::string& a, const std::string& b) {
  static const RE2 kTranscendental(R"(^(A?(SIN|COS|TAN)|COT|EXP|LN|LOG|POWER))");
  const auto x = parse_double(a), y = parse_double(b);
  if (!x || !y || std::signbit(*x) != std::signbit(*y)) return false;
  if (type == "FLOAT") return static_cast<float>(*x) == static_cast<float>(*y);
  return type == "DOUBLE" &&
         std::abs(*x - *y) <= (RE2::PartialMatch(expression, kTranscendental) ? std::abs(*x) * 1e-15 : 0);
}

class Comparison {
 public:
  /// Reads the differences that stay, each of which quotes the manual.
  explicit Comparison(const std::string& root) {
    std::string manual;
    std::ifstream page(root + "/docs/use/sql.md"), list(root + "/tests/sql/edges/differences.txt");
    for (std::string word; page >> word;) manual += word + " ";
    for (std::string line; std::getline(list, line);) {
      if (line.starts_with("  "))
        listed_.emplace_back(line.substr(2));
      else if (manual.find(line) == std::string::npos)
        report("the manual does not say: " + line);
    }
  }

  void take(const Lines& line) {
    if (line.at(0) == "table") {
      table_ = line;
      records_.clear();
    }
    if (line[0] == "record") records_.push_back(line.at(1));
    if (line[0] != "select") return;
    if (line.size() == 2) return report(line[1] + " has no results of Flink; run tests/sql/edges/record");
    const std::string &expression = line.at(1), type = as_weir_names_it(line.at(2));
    if (type == "refused") return;
    const Lines weir = compute(table_, records_, expression);
    if (weir[0] != type) differs(expression, "type", type, weir[0]);
    if (weir.size() > 1) compared_ += " " + expression;
    for (size_t i = 1; i < weir.size(); ++i, ++values_)
      if (const std::string& flink = line.at(i + 2); flink != weir[i] && !same_number(expression, type, flink, weir[i]))
        differs(expression, records_[i - 1], flink, weir[i]);
  }

  bool finish() {
    for (const std::string& name : function_names()) {
      // These are no functions of their arguments; other tests have them, such as ../clock_and_random.test.
      if (name == "CURRENT_WATERMARK" ||
          std::ranges::any_of(stamped_functions(), [&](const Function& f) { return name == f.name; }))
        continue;
      if (name.starts_with("LOG_")) continue;  // Flink lacks the functions for logs, so there is nothing to record
      if (!RE2::PartialMatch(compared_, " " + name + R"((\(|\[| [b'V]))"))
        report(name + " has no recording; add it to generate.py");
    }
    for (const RE2& pattern : listed_)
      if (!used_.contains(&pattern)) report("no difference matches " + pattern.pattern());
    std::cout << values_ << " values, " << known_ << " listed differences, " << wrong_ << " wrong\n";
    return wrong_ == 0;
  }

 private:
  void report(const std::string& what) {
    ++wrong_;
    std::cout << what << '\n';
  }

  void differs(const std::string& expression, const std::string& record, const std::string& flink,
               const std::string& weir) {
    const std::string text = expression + " of " + table_[1] + " " + table_[3] + " for " + record + " Flink " + flink +
                             " Weir " + weir;
    const auto pattern = std::ranges::find_if(listed_, [&](const RE2& p) { return RE2::PartialMatch(text, p); });
    if (pattern == listed_.end()) return report(text);
    used_.insert(&*pattern);
    ++known_;
  }

  std::list<RE2> listed_;
  std::set<const RE2*> used_;
  Lines table_, records_;
  std::string compared_;  // all expressions that both have computed
  int values_ = 0, known_ = 0, wrong_ = 0;
};

}  // namespace
}  // namespace weir::processor

/// weir_sql_edges REPOSITORY < RECORDING
int main(int count, char** arguments) {
  weir::processor::Comparison comparison(count > 1 ? arguments[1] : ".");
  for (std::string line; std::getline(std::cin, line);) comparison.take(weir::processor::between_tabs(line));
  return comparison.finish() ? 0 : 1;
}
