#include "processor/monitor/template/value.h"

#include <algorithm>

#include "base/util/check.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::tmpl {

struct Value::Items {
  std::vector<std::string> names;
  std::vector<Value> values;
  int depth = 0;
};

Value Value::of_bool(bool value) {
  Value out(Kind::boolean, "bool");
  out.integer_ = value ? 1 : 0;
  return out;
}

Value Value::of_integer(int64_t value, std::string_view type) {
  Value out(Kind::integer, type);
  out.integer_ = value;
  return out;
}

Value Value::of_number(double value) {
  Value out(Kind::number, "float64");
  out.number_ = value;
  return out;
}

Value Value::of_text(std::string value, std::string_view type) {
  Value out(Kind::string, type);
  out.shared_ = std::make_shared<std::string>(std::move(value));
  return out;
}

Value Value::of_time(const GoTime& value) {
  Value out(Kind::time, kTime);
  out.shared_ = std::make_shared<GoTime>(value);
  return out;
}

Value Value::of_items(Kind kind, std::string_view type, std::vector<std::string> names, std::vector<Value> items) {
  int depth = 0;
  for (const Value& item : items) depth = std::max(depth, item.depth());
  Value out(kind, type);
  out.shared_ = std::make_shared<Items>(Items{std::move(names), std::move(items), depth + 1});
  return out;
}

Value Value::of_list(std::string_view type, std::vector<Value> items) {
  return of_items(Kind::list, type, {}, std::move(items));
}

Value Value::of_map(std::string_view type, std::vector<std::string> names, std::vector<Value> items) {
  return of_items(Kind::map, type, std::move(names), std::move(items));
}

Value Value::of_record(std::string_view type, std::vector<std::string> names, std::vector<Value> items) {
  return of_items(Kind::record, type, std::move(names), std::move(items));
}

Value Value::of_labels(const Labels& labels, std::string_view type) {
  std::vector<std::string> names;
  std::vector<Value> items;
  names.reserve(labels.size());
  items.reserve(labels.size());
  for (const Label& label : labels) {
    names.push_back(label.name);
    items.push_back(of_text(label.value));
  }
  return of_map(type, std::move(names), std::move(items));
}

bool Value::truth() const {
  if (is(Kind::number)) return number_ != 0;
  if (is(Kind::record) || is(Kind::time)) return true;
  return integer_ != 0 || !text().empty() || !items().empty();
}

const std::string& Value::text() const {
  static const std::string kNone;
  return is(Kind::string) ? *static_cast<const std::string*>(shared_.get()) : kNone;
}

const GoTime& Value::time() const {
  CHECK(is(Kind::time), "a template's value is not a time");
  return *static_cast<const GoTime*>(shared_.get());
}

const Value::Items& Value::all() const {
  static const Items kNone;
  return is(Kind::list) || is(Kind::map) || is(Kind::record) ? *static_cast<const Items*>(shared_.get()) : kNone;
}

const std::vector<Value>& Value::items() const { return all().values; }
const std::vector<std::string>& Value::names() const { return all().names; }
int Value::depth() const { return all().depth; }

const Value* Value::find(std::string_view name) const {
  const std::vector<std::string>& keys = names();
  const auto at = is(Kind::map) ? std::lower_bound(keys.begin(), keys.end(), name)
                                : std::find(keys.begin(), keys.end(), name);
  return at != keys.end() && *at == name ? &items()[static_cast<size_t>(at - keys.begin())] : nullptr;
}

Value Value::entry(std::string_view name) const {
  if (const Value* found = find(name)) return *found;
  return type_ == kAnyMap ? Value() : of_text("");
}

}  // namespace weir::processor::tmpl
