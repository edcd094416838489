#include "processor/handover/continued_query.h"

#include <algorithm>

#include "processor/expr/text.h"
#include "processor/handover/refusal.h"
#include "processor/sql/syntax/table_names.h"

namespace weir::processor {

constexpr size_t kContinuedBytesMax = 8 << 20;
constexpr int kContinuedDepthMax = 100;

Result<std::string> ContinuedQuery::text(const ast::Select& query, int64_t written_until_ms) {
  constexpr int64_t kFirstLiteralMs = -62'135'596'800'000, kLastLiteralMs = 253'402'300'799'999;
  is_new_ = " > TIMESTAMP '";
  append_timestamp(is_new_, std::clamp(written_until_ms, kFirstLiteralMs, kLastLiteralMs), ' ', 3);
  is_new_ += "'";
  std::string out = rewritten(query);
  if (bytes_ <= kContinuedBytesMax) return out;
  return handover_refusal("with its views written out, the script has more than 8 MiB or 100 levels");
}

std::string ContinuedQuery::rewritten(const ast::Select& query) {
  if (bytes_ > kContinuedBytesMax) return {};
  ScriptText::Edits edits;
  edit(query, edits);
  const size_t from = script_.begin_of(query);
  std::string out = script_.text(from, script_.end_from(from), edits);
  bytes_ += out.size();
  return out;
}

void ContinuedQuery::edit(const ast::Select& query, ScriptText::Edits& edits) {
  if (++depth_ > kContinuedDepthMax) bytes_ += kContinuedBytesMax;
  const size_t views = views_.size();
  for (const ast::NamedQuery& named : query.with) views_.push_back({&named.name, &named.columns, named.select.get()});
  const std::string window_end = grouped_window_end(query);
  window_end.empty() ? edit(query.from, edits) : filter_groups(query, window_end, edits);
  for (const ast::SetOperand& next : query.more) edit(*next.select, edits);
  views_.resize(views);
  --depth_;
}

std::string ContinuedQuery::grouped_window_end(const ast::Select& query) const {
  if (!query.grouped) return {};
  const size_t first = script_.index(query.group_at), end = script_.end_from(first, {"HAVING", "SELECT", "UNION"});
  for (size_t t = first; t < end; ++t)
    if ((script_[t].is("TUMBLE") || script_[t].is("HOP") || script_[t].is("SESSION")) && script_[t + 1].is("("))
      return script_[t].upper + "_END" + script_.text(t + 1, script_.end_from(t + 2) + 1);
  return query.from.window && query.from.joins.empty() ? "window_end" : "";
}

void ContinuedQuery::filter_groups(const ast::Select& query, const std::string& window_end,
                                   ScriptText::Edits& edits) const {
  // Flink moves a condition without an aggregate in front of the GROUP BY, and then no longer keeps windows in slices.
  const std::string filter = "HAVING (" + window_end + is_new_ + " OR COUNT(*) < 0)";
  const size_t first = script_.index(query.group_at);
  const size_t end = script_.end_from(first, {"WINDOW", "QUALIFY", "UNION", "ORDER", "LIMIT", "ON"});
  if (query.having) {
    const size_t having = script_.end_from(first, {"HAVING"});
    edits.insert({having, {having + 1, filter + " AND ("}});
  }
  edits.insert({end, {end, query.having ? ")" : filter}});
}

void ContinuedQuery::edit(const ast::From& from, ScriptText::Edits& edits) {
  if (from.subquery) edit(*from.subquery, edits);
  if (from.table) edit_name(from, edits);
  if (from.window) {
    const size_t first = script_.index(from.at), end = script_.end_from(first + 2) + 1;
    edits.insert({first, {end, "(SELECT * FROM " + script_.text(first, end) + " WHERE window_end" + is_new_ + ")"}});
  }
  for (const ast::Join& join : from.joins) edit(*join.with, edits);
}

void ContinuedQuery::edit_name(const ast::From& from, ScriptText::Edits& edits) {
  const ast::Name& name = *from.table;
  const size_t behind = script_.end_of(name);
  const auto found = std::find_if(views_.rbegin(), views_.rend(),
                                  [&](const View& v) { return v.name->text == name.text; });
  if (found == views_.rend()) {
    const auto held = held_.find(name.text);
    if (held == held_.end()) return;
    size_t end = behind;
    const std::string hint = script_.hint(end, held->second);
    edits.insert({behind, {end, hint}});
    return;
  }
  const View view = *found;
  const std::string alias = " AS " + quoted_name(name.text);
  std::string rows = "(" + rewritten(*view.query) + ")", columns;
  for (const ast::Name& column : *view.columns) columns += (columns.empty() ? "" : ", ") + quoted_name(column.text);
  if (!columns.empty()) rows = "(SELECT * FROM " + rows + alias + " (" + columns + "))";
  edits.insert({script_.index(name.at), {behind, from.alias.empty() ? rows + alias : rows}});
}

}  // namespace weir::processor
