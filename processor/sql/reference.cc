#include "processor/sql/reference.h"

#include <vector>

#include "processor/aggregates/function.h"
#include "processor/doc_row.h"
#include "processor/functions/registry.h"
#include "processor/sql/binders/datagen_binder.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/options/table_options.h"

namespace weir::processor {

namespace {

/// Text for a cell of a Markdown table.
std::string cell(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (c == '|') out += '\\';
    out += c;
  }
  return out;
}

std::string table(const char* head, const std::vector<DocRow>& rows) {
  bool examples = false;
  for (const DocRow& r : rows) examples = examples || !r.example.empty();
  std::string out = std::string("| ") + head + " | |" + (examples ? " example |\n|---|---|---|\n" : "\n|---|---|\n");
  for (const DocRow& r : rows) {
    out += "| `" + cell(r.usage) + "` | " + cell(r.text) + " |";
    if (examples) out += " " + cell(r.example) + " |";
    out += '\n';
  }
  return out;
}

std::vector<DocRow> statement_docs() {
  return {
      {"CREATE [TEMPORARY] TABLE [IF NOT EXISTS] t (columns) [PARTITIONED BY (columns)] WITH (options) [LIKE other]",
       "`PARTITIONED BY` is for [files](files.md). "
       "Columns, computed columns (`c AS expr`), `c type METADATA [FROM 'key'] [VIRTUAL]`, `WATERMARK FOR c AS expr`, "
       "`PRIMARY KEY … NOT ENFORCED`. With `LIKE`, those of another table are there, too, and so are its options.",
       {}},
      {"CREATE TABLE t WITH (options) AS SELECT …", "A table with the columns of a query, and its INSERT.", {}},
      {"CREATE [TEMPORARY] VIEW [IF NOT EXISTS] v [(names)] AS SELECT …",
       "Any query; views may read views. `WITH v AS (SELECT …), … SELECT …` names queries for one statement.",
       {}},
      {"DROP {TABLE | VIEW} [IF EXISTS] t", "Lets later statements use the name for something else.", {}},
      {"CREATE [TEMPORARY] FUNCTION f [RETURNS type] AS 'module.function' LANGUAGE {PYTHON | C}",
       "Declares a [function of your own](../reference/functions.md#functions-of-your-own).",
       {}},
      {"INSERT INTO t [PARTITION (c = value, …)] [(columns)] {SELECT … | VALUES (a, b), …} [ON CONFLICT DO "
       "{DEDUPLICATE | NOTHING | ERROR}]",
       "Any query, or several of them for one table. If the rows change, the table needs a PRIMARY KEY, see below. "
       "`ON CONFLICT` tells what happens if several rows have one key: the last one counts, which is the default, or "
       "the "
       "first one, or the job fails.",
       {}},
      {"EXECUTE STATEMENT SET BEGIN … END",
       "Several INSERTs; a source that they share is read once. Also written `BEGIN "
       "STATEMENT SET; … END`.",
       {}},
      {"SELECT …",
       "Any query by itself: `weir sql` reads the topics and prints its rows. With `LIMIT n`, it ends after n rows. "
       "Not "
       "as a job.",
       {}},
      {"EXPLAIN [PLAN FOR] {INSERT … | SELECT … | STATEMENT SET BEGIN … END}",
       "Prints the steps of the job: what is read, filtered, computed and kept in state. Runs nothing.",
       {}},
      {"SET 'key' = 'value'", "Also `SET key = value`, on one line. See [Settings](#settings).", {}},
  };
}

std::vector<DocRow> window_docs() {
  return {
      {"TUMBLE(TABLE t, DESCRIPTOR(et), size [, offset])", "Adjacent windows of equal size.", {}},
      {"HOP(TABLE t, DESCRIPTOR(et), slide, size [, offset])",
       "Overlapping windows; the size must be a multiple of the slide.",
       {}},
      {"CUMULATE(TABLE t, DESCRIPTOR(et), step, size [, offset])",
       "Windows that grow by a step; the size must be a multiple of the step.",
       {}},
      {"SESSION(TABLE t [PARTITION BY columns], DESCRIPTOR(et), gap)",
       "From the first record to one gap after the last; a pause longer than the gap starts a new session.",
       {}},
      {"TUMBLE_ROWS(TABLE t [PARTITION BY columns], DESCRIPTOR(et), size)",
       "Adjacent windows of `size` records each, in the order of the event time. Not in Flink.",
       {}},
      {"HOP_ROWS(TABLE t [PARTITION BY columns], DESCRIPTOR(et), slide, size)",
       "After every `slide` records, the last `size` of them. Not in Flink.",
       {}},
      {"GROUP BY {TUMBLE(et, size) | HOP(et, slide, size) | SESSION(et, gap)}, …",
       "The older form, whose columns are `TUMBLE_START(et, size)`, `TUMBLE_END(…)` and `TUMBLE_ROWTIME(…)`, and the "
       "same "
       "for the others.",
       {}},
  };
}

std::vector<DocRow> operator_docs() {
  return {
      {"a + b, a - b, a * b, a / b, a % b",
       "Integers wrap around, and their division cuts towards zero; dividing them by zero fails the job.",
       {}},
      {"time + interval, time - interval", "Also with months: `t - INTERVAL '1' MONTH`.", {}},
      {"a = b, a <> b, a < b, a <= b, a > b, a >= b", "Texts are compared by bytes. `!=` is `<>`.", {}},
      {"a AND b, a OR b, NOT a", "With three values: TRUE, FALSE and unknown (NULL).", {}},
      {"a IS [NOT] {NULL | TRUE | FALSE | UNKNOWN}", "Never NULL.", {}},
      {"a IS [NOT] DISTINCT FROM b", "Compares, with NULL as a value like others.", {}},
      {"a [NOT] IN (b, c, …)", "Whether a value is in a list.", {}},
      {"a [NOT] IN (SELECT …), [NOT] EXISTS (SELECT …)",
       "Whether a query has such a row. It may compare its columns with those of the query around it.",
       {}},
      {"(SELECT …)", "The only value that a query gives; NULL if there is none.", {}},
      {"a [NOT] BETWEEN [SYMMETRIC] b AND c", "Both bounds belong to the range.", {}},
      {"(from, to) OVERLAPS (from, to)",
       "Whether two periods have an instant in common; their ends belong to them. A period may also have a length: "
       "`(from, INTERVAL '1' HOUR)`.",
       {}},
      {"CASE [a] WHEN b THEN c … [ELSE d] END", "The first branch that holds; without ELSE, NULL.", {}},
      {"CAST(a AS type)", "Converts a value, and fails the job if it cannot be converted.", {}},
      {"TRY_CAST(a AS type)", "The same, but gives NULL.", {}},
  };
}

std::string function_tables() {
  std::string out;
  for (const FunctionFamily& family : function_families()) {
    std::vector<DocRow> rows;
    for (const Function& f : family.functions) {
      DocRow row{f.usage ? f.usage : std::string(f.name) + "(" + f.parameters + ")", f.text, {}};
      for (const FunctionExample& e : f.examples)
        row.example += (row.example.empty() ? "`" : "<br>`") + std::string(e.call) + "` → `" + e.result + "`";
      rows.push_back(std::move(row));
    }
    out += std::string(out.empty() ? "" : "\n") + "### " + family.title + "\n\n" + table("function", rows);
  }
  return out;
}

}  // namespace

Result<std::string> update_reference(std::string_view page) {
  const std::pair<std::string, std::string> parts[] = {
      {"statements", table("statement", statement_docs())}, {"settings", table("setting", setting_docs())},
      {"windows", table("function", window_docs())},        {"aggregates", table("function", aggregate_docs())},
      {"operators", table("operator", operator_docs())},    {"functions", function_tables()},
      {"options", table("option", table_option_docs())},    {"outside", table("option", outside_option_docs())},
      {"datagen", table("option", datagen_option_docs())}};
  std::string out(page);
  bool has_place = false;
  for (const auto& [name, text] : parts) {
    std::string begin = "<!-- " + name + " -->\n", end = "<!-- /" + name + " -->";
    size_t from = out.find(begin), to = out.find(end);
    if (from == std::string::npos && to == std::string::npos) continue;
    if (to == std::string::npos || to < from)
      return Error(ErrorCode::malformed, "sql reference", "the page has only one of the two marks for " + name);
    has_place = true;
    from += begin.size();
    out.replace(from, to - from, "\n" + text + "\n");
  }
  if (!has_place) return Error(ErrorCode::malformed, "sql reference", "the page has no place for the tables");
  return out;
}

}  // namespace weir::processor
