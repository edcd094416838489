#include "broker/context/offset_reset.h"

#include <re2/re2.h>

#include <cstdlib>
#include <string>

namespace weir::broker {

Result<OffsetReset> OffsetReset::parse(std::string_view text) {
  if (text == "earliest") return OffsetReset{Kind::earliest};
  if (text == "latest") return OffsetReset{Kind::latest};
  static const RE2 duration(
      R"(by_duration:(?i)P(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,12}(?:\.\d*)?)S)?)?)");
  std::string days, hours, minutes, seconds;
  if (!RE2::FullMatch(std::string(text), duration, &days, &hours, &minutes, &seconds) ||
      (days + hours + minutes + seconds).empty()) {
    return Error(ErrorCode::invalid_config, "config",
                 "Invalid value " + std::string(text) +
                     " for configuration share.auto.offset.reset: it must be earliest, "
                     "latest or by_duration:PnDTnHnMn.nS");
  }
  auto number = [](const std::string& digits) { return std::atof(digits.c_str()); };
  const double age = ((number(days) * 24 + number(hours)) * 60 + number(minutes)) * 60 + number(seconds);
  return OffsetReset{Kind::by_duration, static_cast<int64_t>(age * 1000)};
}

}  // namespace weir::broker
