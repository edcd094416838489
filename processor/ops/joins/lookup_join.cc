#include "processor/ops/joins/lookup_join.h"

#include "processor/functions/user_function.h"

namespace weir::processor {

namespace {

std::vector<RecordField> lookup_key_fields(const LookupNode& step) {
  std::vector<RecordField> fields;
  for (const size_t c : step.key_columns) {
    const TableColumn& column = step.table->columns[c];
    fields.push_back({column.name, &column, static_cast<int>(fields.size())});
  }
  return fields;
}

}  // namespace

LookupJoin::LookupJoin(const PlanNode& node, const Surroundings& around, LookupStats& stats, JournalTape* tape,
                       int64_t state_bytes_max)
    : CopyRows(node, node.as<LookupNode>()->left_columns),
      step_(*node.as<LookupNode>()),
      key_values_(step_.keys.begin(), step_.keys.end()),
      key_writer_(lookup_key_fields(step_)),
      table_(node, around, stats, std::min(kLookupBytesMax, state_bytes_max)),
      given_(node, step_.left_columns, tape, state_bytes_max),
      keys_(kBatchRows),
      match_(table_.columns().types.begin(), table_.columns().types.end()),
      width_(node.types.size()) {
  if (step_.condition) condition_.emplace(step_.condition);
}

void LookupJoin::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  std::vector<const Vector*> parts(key_values_.size());
  for (size_t k = 0; k < parts.size(); ++k) parts[k] = &key_values_[k].eval(rows.columns, rows.rows, context);
  if (context.failed) return;
  rows.rows.each([&](size_t i) {
    keys_[i].clear();
    if (std::ranges::none_of(parts, [i](const Vector* part) { return part->null[i] != 0; }))
      key_writer_.append(keys_[i], parts, i);
  });
  const std::span<const uint16_t> new_rows = given_.find(rows, keys_);
  std::vector<const std::string*> wanted;
  for (const uint16_t row : new_rows)
    if (!keys_[row].empty()) wanted.push_back(&keys_[row]);
  if (const Status fetched = table_.fetch(wanted); !fetched)
    return context.fail(kNoRow, "cannot look up rows in table `" + step_.table->name + "`: " + fetched.error().detail);
  for (const uint16_t row : new_rows)
    given_.of(row) = {keys_[row].empty() ? std::string_view() : table_.matches(keys_[row])};
  prepare_copies(rows, context);
}

void LookupJoin::batch(int port, const RowBatch& rows) {
  given_.note(false);
  CopyRows::batch(port, rows);
  given_.keep(rows, ages_);
}

void LookupJoin::unseen(int /*port*/, const UnseenRow& row, EvalContext& context) {
  UnseenRow out = row;
  out.columns.at.resize(width_);
  emit_unseen(out, context);
}

void LookupJoin::spread(const RowBatch& rows, EvalContext& context) {
  Columns pair = rows.columns;
  pair.at.resize(width_);
  for (size_t k = 0; k < match_.size(); ++k) pair.at[step_.left_columns + table_.columns().at[k]] = &match_[k];
  context.watermark_before = rows.watermark_before;
  rows.rows.each([&](size_t i) {
    const auto row = static_cast<uint16_t>(i);
    bool found = false;
    for (StateReader matches(as_bytes(given_.of(i).value)); !matches.at_end() && !context.failed;) {
      stop_if_overdue();
      const std::string_view match = matches.string();
      if (!table_.codec().valid(match)) return context.fail(kNoRow, "the stored matches of a lookup are damaged");
      table_.codec().decode(match, match_, 0, i);
      const Vector* holds = condition_ ? &condition_->eval(pair, {&row, 1}, context) : nullptr;
      if (holds && (holds->null[i] || !holds->ints[i])) continue;
      found = true;
      give(rows, i, true);
    }
    if (!found && step_.outer) give(rows, i, false);
  });
}

void LookupJoin::give(const RowBatch& rows, size_t row, bool found) {
  for (size_t k = 0; k < match_.size(); ++k) {
    if (!found) match_[k].null[row] = 1;
    set_added(table_.columns().at[k], match_[k], row);
  }
  added(width_ - 1 - step_.left_columns).ints[next()] = found;
  copy(row, rows.time_ms ? rows.time_ms[row] : 0);
}

}  // namespace weir::processor
