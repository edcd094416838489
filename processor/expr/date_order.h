#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir::processor {

/// The order of day, month and year in a date of numbers, such as 05/06/24.
enum class DateOrder : uint8_t { dmy, mdy, ymd };
inline constexpr std::string_view kDateOrderNames[] = {"dmy", "mdy", "ymd"};
std::optional<DateOrder> date_order_named(std::string_view name);

/// Rewrites a time that begins with such a date into a form that LogTime reads. The date may lack the year or its
/// separators. Any other text stays as it is.
std::string ordered_date(std::string_view text, DateOrder order);

}  // namespace weir::processor
