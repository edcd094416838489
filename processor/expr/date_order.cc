#include "processor/expr/date_order.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

namespace weir::processor {
namespace {

using DateParts = std::array<std::string, 3>;

/// Puts year, month and day into this order. Without a year, the text has only the first two parts.
DateParts year_first(DateParts parts, DateOrder order) {
  if (order == DateOrder::dmy) return {parts[2], parts[1], parts[0]};
  return order == DateOrder::mdy || parts[2].empty() ? DateParts{parts[2], parts[0], parts[1]} : parts;
}

}  // namespace

std::optional<DateOrder> date_order_named(std::string_view name) {
  const auto* found = std::ranges::find(kDateOrderNames, name);
  if (found == std::end(kDateOrderNames)) return std::nullopt;
  return static_cast<DateOrder>(found - std::begin(kDateOrderNames));
}

std::string ordered_date(std::string_view text, DateOrder order) {
  constexpr size_t kDateBytesMax = 100;
  constexpr int kFirstYearOf1900s = 70;
  static const RE2 kSeparate(R"(\[?(\d\d?|\d{4})[-/.](\d\d?)(?:[-/.](\d{4}|\d\d?))?(?:,? +|[-T]))");
  static const RE2 kYearFirst(R"(\[?(\d{4}|\d\d)(\d\d)(\d\d)[- T])"), kYearLast(R"(\[?(\d\d)(\d\d)(\d{4}|\d\d)[- T])");
  static const RE2 kClock(R"((\d\d?):(\d\d?)(?::(\d\d?))?)"), kJoinedClock(R"((\d\d)(\d\d)(\d\d))");
  re2::StringPiece rest(text.data(), text.size());
  DateParts date, clock;
  const auto take = [&rest](const RE2& form, DateParts& parts) {
    return RE2::Consume(&rest, form, parts.data(), &parts[1], &parts[2]);
  };
  const bool has_date = text.size() <= kDateBytesMax &&
                        (take(kSeparate, date) || take(order == DateOrder::ymd ? kYearFirst : kYearLast, date));
  if (!has_date || (!take(kClock, clock) && !take(kJoinedClock, clock))) return std::string(text);
  auto [year, month, day] = year_first(std::move(date), order);
  const int month_number = std::stoi(month);
  if (month_number < 1 || month_number > 12 || day.size() > 2) return std::string(text);
  if (year.size() == 2) year.insert(0, std::stoi(year) < kFirstYearOf1900s ? "20" : "19");
  const std::string time = fmt::format("{:0>2}:{:0>2}:{:0>2}{}", clock[0], clock[1], clock[2], rest.ToString());
  if (!year.empty()) return fmt::format("{}-{:0>2}-{:0>2} {}", year, month, day, time);
  const std::string_view months = "JanFebMarAprMayJunJulAugSepOctNovDec";
  return fmt::format("{} {} {}", months.substr(3 * static_cast<size_t>(month_number - 1), 3), day, time);
}

}  // namespace weir::processor
