#include <algorithm>
#include <set>

#include "processor/monitor/template/functions.h"
#include "processor/monitor/template/go_format.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::tmpl {
namespace {

/// Sorts the pairs by name, but puts `alertname` first.
Result<Value> sorted_pairs(Expansion& expansion, Arguments a) {
  const Value& map = a[0];
  TRY(expansion.spend(4 * map.items().size()));
  std::vector<Value> pairs;
  for (size_t i = 0; i < map.items().size(); ++i) {
    const std::string& name = map.names()[i];
    pairs.insert(name == "alertname" ? pairs.begin() : pairs.end(),
                 Value::of_record(kPair, {"Name", "Value"}, {Value::of_text(name), map.items()[i]}));
  }
  return Value::of_list(kPairs, std::move(pairs));
}

template <size_t kField>
Result<Value> pair_fields(Expansion& expansion, Arguments a) {
  TRY_ASSIGN(const Value pairs, a[0].type() == kPairs ? Result<Value>(a[0]) : sorted_pairs(expansion, a));
  std::vector<Value> out;
  out.reserve(pairs.items().size());
  for (const Value& pair : pairs.items()) out.push_back(pair.items()[kField]);
  return Value::of_list(kStrings, std::move(out));
}

Result<Value> without_names(Expansion& expansion, Arguments a) {
  TRY(expansion.spend(a[0].items().size() + a[1].items().size()));
  std::set<const Value*> removed;
  for (const Value& name : a[1].items()) removed.insert(a[0].find(name.text()));
  std::vector<std::string> names;
  std::vector<Value> items;
  for (size_t i = 0; i < a[0].items().size(); ++i) {
    if (removed.contains(&a[0].items()[i])) continue;
    names.push_back(a[0].names()[i]);
    items.push_back(a[0].items()[i]);
  }
  return Value::of_map(kKeyValues, std::move(names), std::move(items));
}

template <bool kFiring>
Result<Value> alerts_by_status(Expansion& expansion, Arguments a) {
  TRY(expansion.spend(a[0].items().size() / 4));
  std::vector<Value> out;
  for (const Value& alert : a[0].items())
    if ((alert.entry("Status").text() == "firing") == kFiring) out.push_back(alert);
  return Value::of_list("[]template.Alert", std::move(out));
}

/// Overflows wrap around, as in Go.
template <int64_t kUnitNs>
Result<Value> unix_time(Expansion&, Arguments a) {
  const GoTime& t = a[0].time();
  const uint64_t units = static_cast<uint64_t>(t.seconds) * (kSecondNs / kUnitNs) + t.nanos / kUnitNs;
  return Value::of_integer(static_cast<int64_t>(units), "int64");
}

template <auto kField>
Result<Value> clock_field(Expansion&, Arguments a) {
  return Value::of_integer((a[0].time().clock().cs.*kField)());
}

template <int kSign>
Result<Value> time_order(Expansion&, Arguments a) {
  return Value::of_bool(std::clamp<int64_t>(a[0].time().since(a[1].time()), -1, 1) == kSign);
}

/// To a multiple of a duration since the year 1.
template <bool kNearest>
Result<Value> rounded_time(Expansion&, Arguments a) {
  const GoTime& t = a[0].time();
  const int64_t unit = a[1].integer();
  if (unit <= 0) return a[0];
  const __int128_t ns = __int128_t{t.seconds - GoTime::kZeroSeconds} * kSecondNs + t.nanos;
  const auto rest = static_cast<int64_t>((ns % unit + unit) % unit);
  return Value::of_time(t.plus(kNearest && rest >= unit - rest ? unit - rest : -rest));
}

template <bool kNearest>
Result<Value> rounded_duration(Expansion&, Arguments a) {
  const int64_t ns = a[0].integer(), unit = a[1].integer();
  if (unit <= 0) return a[0];
  const int64_t rest = std::abs(ns % unit);
  int64_t out = ns - ns % unit;
  if (kNearest && rest >= unit - rest && __builtin_add_overflow(out, ns < 0 ? -unit : unit, &out))
    out = ns < 0 ? INT64_MIN : INT64_MAX;
  return Value::of_integer(out, kDuration);
}

template <int64_t kUnitNs>
Result<Value> duration_in(Expansion&, Arguments a) {
  const int64_t whole = a[0].integer() / kUnitNs, rest = a[0].integer() % kUnitNs;
  if (kUnitNs < kSecondNs) return Value::of_integer(whole, "int64");
  return Value::of_number(static_cast<double>(whole) + static_cast<double>(rest) / kUnitNs);
}

template <bool kLocal>
Result<Value> in_own_zone(Expansion&, Arguments a) {
  static const cctz::time_zone kZone = kLocal ? cctz::local_time_zone() : cctz::utc_time_zone();
  return Value::of_time({a[0].time().seconds, a[0].time().nanos, kZone});
}

Result<Value> as_text(Expansion&, Arguments a) { return Value::of_text(printed(a[0])); }

constexpr Function kKeyValueMethods[] = {
    {"SortedPairs", "", sorted_pairs},
    {"Remove", "l", without_names},
    {"Names", "", pair_fields<0>},
    {"Values", "", pair_fields<1>},
};

constexpr Function kAlertsMethods[] = {
    {"Firing", "", alerts_by_status<true>},
    {"Resolved", "", alerts_by_status<false>},
};

constexpr Function kTimeMethods[] = {
    {"String", "", as_text},
    {"Format", "s",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_text(a[0].time().format(a[1].text())); }},
    {"UTC", "", in_own_zone<false>},
    {"Local", "", in_own_zone<true>},
    {"Unix", "", unix_time<kSecondNs>},
    {"UnixMilli", "", unix_time<1'000'000>},
    {"UnixMicro", "", unix_time<1000>},
    {"UnixNano", "", unix_time<1>},
    {"Add", "d",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_time(a[0].time().plus(a[1].integer())); }},
    {"Sub", "t",
     [](Expansion&, Arguments a) -> Result<Value> {
       return Value::of_integer(a[0].time().since(a[1].time()), kDuration);
     }},
    {"Round", "d", rounded_time<true>},
    {"Truncate", "d", rounded_time<false>},
    {"Before", "t", time_order<-1>},
    {"Equal", "t", time_order<0>},
    {"After", "t", time_order<1>},
    {"IsZero", "", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_bool(a[0].time().since({}) == 0); }},
    {"Year", "", clock_field<&cctz::civil_second::year>},
    {"Month", "",
     [](Expansion&, Arguments a) -> Result<Value> {
       return Value::of_integer(a[0].time().clock().cs.month(), kMonth);
     }},
    {"Day", "", clock_field<&cctz::civil_second::day>},
    {"Weekday", "",
     [](Expansion&, Arguments a) -> Result<Value> { return Value::of_integer(a[0].time().weekday(), kWeekday); }},
    {"Hour", "", clock_field<&cctz::civil_second::hour>},
    {"Minute", "", clock_field<&cctz::civil_second::minute>},
    {"Second", "", clock_field<&cctz::civil_second::second>},
    {"Nanosecond", "", [](Expansion&, Arguments a) -> Result<Value> { return Value::of_integer(a[0].time().nanos); }},
};

constexpr Function kDurationMethods[] = {
    {"String", "", as_text},
    {"Hours", "", duration_in<3600 * kSecondNs>},
    {"Minutes", "", duration_in<60 * kSecondNs>},
    {"Seconds", "", duration_in<kSecondNs>},
    {"Milliseconds", "", duration_in<1'000'000>},
    {"Microseconds", "", duration_in<1000>},
    {"Nanoseconds", "", duration_in<1>},
    {"Round", "d", rounded_duration<true>},
    {"Truncate", "d", rounded_duration<false>},
};

std::span<const Function> methods_of(std::string_view type) {
  if (type == kKeyValues) return kKeyValueMethods;
  if (type == kPairs) return std::span(kKeyValueMethods).last(2);
  if (type == kAlerts) return kAlertsMethods;
  if (type == kTime) return kTimeMethods;
  if (type == kDuration) return kDurationMethods;
  if (type == kMonth || type == kWeekday) return std::span(kTimeMethods).first(1);
  return {};
}

}  // namespace

const Function* find_method(std::string_view type, std::string_view name) {
  for (const Function& method : methods_of(type))
    if (method.name == name) return &method;
  return nullptr;
}

}  // namespace weir::processor::tmpl
