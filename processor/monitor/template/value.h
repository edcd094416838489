#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "processor/monitor/series/series.h"

/// Go's text/template and html/template, as Prometheus and Alertmanager use them (README.md).
namespace weir::processor::tmpl {

/// Go's names of types. They select methods, and `%T` and errors print them.
inline constexpr std::string_view kString = "string", kStrings = "[]string", kStringMap = "map[string]string",
                                  kAnyList = "[]interface {}", kAnyMap = "map[string]interface {}",
                                  kSafeHtml = "template.HTML", kSafeUrl = "template.URL", kKeyValues = "template.KV",
                                  kPair = "template.Pair", kPairs = "template.Pairs", kAlerts = "template.Alerts",
                                  kSample = "*template.sample", kSamples = "template.queryResult", kTime = "time.Time",
                                  kDuration = "time.Duration", kMonth = "time.Month", kWeekday = "time.Weekday";

struct GoTime;

/// What a template computes with. Immutable, and cheap to copy. A `type` has to be a constant.
class Value {
 public:
  enum class Kind : uint8_t { none, boolean, integer, number, string, list, map, record, time };

  Value() = default;
  static Value of_bool(bool value);
  static Value of_integer(int64_t value, std::string_view type = "int");
  static Value of_number(double value);
  static Value of_text(std::string value, std::string_view type = kString);
  static Value of_time(const GoTime& value);
  static Value of_list(std::string_view type, std::vector<Value> items);
  /// Precondition: the names are sorted.
  static Value of_map(std::string_view type, std::vector<std::string> names, std::vector<Value> items);
  static Value of_record(std::string_view type, std::vector<std::string> names, std::vector<Value> items);
  static Value of_labels(const Labels& labels, std::string_view type = kStringMap);

  Kind kind() const { return kind_; }
  bool is(Kind kind) const { return kind_ == kind; }
  std::string_view type() const { return type_; }
  /// Whether `if` takes it as true: it is not zero, empty or missing.
  bool truth() const;

  int64_t integer() const { return integer_; }
  double number() const { return number_; }
  /// Empty unless it is a string.
  const std::string& text() const;
  /// Precondition: it is a time.
  const GoTime& time() const;
  /// The elements of a list, a map or a record, and the names of those of a map or a record. Otherwise empty.
  const std::vector<Value>& items() const;
  const std::vector<std::string>& names() const;
  /// The field of a record or the entry of a map; null if it is missing.
  const Value* find(std::string_view name) const;
  /// The entry of a map. A missing one is "" in a map of strings (Go's option missingkey=zero).
  Value entry(std::string_view name) const;
  /// How many lists, maps and records are nested in it, itself included.
  int depth() const;

 private:
  struct Items;
  Value(Kind kind, std::string_view type) : kind_(kind), type_(type) {}
  static Value of_items(Kind kind, std::string_view type, std::vector<std::string> names, std::vector<Value> items);
  const Items& all() const;

  Kind kind_ = Kind::none;
  std::string_view type_ = "<nil>";
  union {
    int64_t integer_ = 0;
    double number_;
  };
  std::shared_ptr<const void> shared_;  // a string, a time or Items
};

}  // namespace weir::processor::tmpl
