#include "log/set/cells.h"

#include <utility>

namespace weir::log {

std::vector<uint8_t> encode_end(const EpochEnd& end) {
  std::vector<uint8_t> cell;
  put(cell, end.epoch);
  put(cell, end.end_offset);
  return cell;
}

std::optional<EpochEnd> decode_end(ConstBytes cell) {
  FieldReader fields{cell};
  EpochEnd end;
  end.epoch = fields.take<int32_t>();
  end.end_offset = fields.take<int64_t>();
  return fields.bad ? std::nullopt : std::optional(end);
}

void Cells::set(const std::string& name, ConstBytes value) {
  if (!value.empty())
    values_[name].assign(value.begin(), value.end());
  else if (values_.erase(name) == 0)
    return;
  if (stored_) changed_.insert(name);
}

std::vector<uint8_t> Cells::get(const std::string& name) const {
  const auto cell = values_.find(name);
  return cell == values_.end() ? std::vector<uint8_t>() : cell->second;
}

bool Cells::has_any(std::string_view prefix) const {
  const auto first = values_.lower_bound(std::string(prefix));
  return first != values_.end() && first->first.starts_with(prefix);
}

Cells::Values Cells::take_changes() {
  Values changes;
  for (const std::string& name : std::exchange(changed_, {})) changes[name] = get(name);
  return changes;
}

}  // namespace weir::log
