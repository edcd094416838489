#include "tools/cli/follow/rotated_names.h"

#include <algorithm>
#include <cstring>

namespace weir::follow {
namespace {

constexpr std::string_view kDigits = "0123456789";

std::string_view without_gz(std::string_view name) {
  return name.ends_with(".gz") ? name.substr(0, name.size() - 3) : name;
}

bool is_number_suffix(std::string_view text) {
  return text.size() >= 2 && text.size() <= 4 && text[0] == '.' &&
         text.find_first_not_of(kDigits, 1) == std::string_view::npos;
}

/// A date has at least eight digits, so "worker-2.log" is not an earlier file of "worker.log".
bool is_date_suffix(std::string_view text) {
  return text.find_first_of("._-") == 0 && text.find_first_not_of("0123456789._-T:") == std::string_view::npos &&
         std::ranges::count_if(text, [](char c) { return c >= '0' && c <= '9'; }) >= 8;
}

bool is_numbered(std::string_view name) {
  const size_t dot = name.rfind('.');
  // In "app.log.2024-05-06.1", the number counts upwards within the day.
  return dot != std::string_view::npos && is_number_suffix(name.substr(dot)) &&
         !is_date_suffix(name.substr(std::min(name.find_last_not_of("0123456789._-T:") + 1, dot)));
}

}  // namespace

bool is_rotated_name(std::string_view log, std::string_view name) {
  name = without_gz(name);
  if (name.starts_with(log) && (is_number_suffix(name.substr(log.size())) || is_date_suffix(name.substr(log.size()))))
    return true;
  const size_t dot = log.rfind('.');
  return dot != std::string_view::npos && name.size() > log.size() && name.starts_with(log.substr(0, dot)) &&
         name.ends_with(log.substr(dot)) && is_date_suffix(name.substr(dot, name.size() - log.size()));
}

bool is_rotated_earlier(const std::string& a, const std::string& b) {
  const std::string first(without_gz(a)), second(without_gz(b));
  if (is_numbered(first) != is_numbered(second)) return is_numbered(first);
  const int order = ::strverscmp(first.c_str(), second.c_str());
  if (order == 0) return a < b;
  return is_numbered(first) ? order > 0 : order < 0;
}

}  // namespace weir::follow
