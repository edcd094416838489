#include "base/text/time_zone.h"

#include <cctz/time_zone.h>

#include <charconv>
#include <optional>
#include <string>

#include "base/text/zone_files.h"

namespace weir {

struct TimeZone::Rules {
  cctz::time_zone zone;
};

TimeZone::TimeZone(std::unique_ptr<Rules> rules) : rules_(std::move(rules)) {}
TimeZone::~TimeZone() = default;

namespace {

using Seconds = cctz::time_point<cctz::seconds>;

int64_t seconds_of(int64_t ms) { return ms >= 0 ? ms / 1000 : -((-ms + 999) / 1000); }

/// Short names that Java knows beside those of the tz database (java.time.ZoneId.SHORT_IDS).
constexpr std::string_view kShortNames[][2] = {{"ACT", "Australia/Darwin"},
                                               {"AET", "Australia/Sydney"},
                                               {"AGT", "America/Argentina/Buenos_Aires"},
                                               {"ART", "Africa/Cairo"},
                                               {"AST", "America/Anchorage"},
                                               {"BET", "America/Sao_Paulo"},
                                               {"BST", "Asia/Dhaka"},
                                               {"CAT", "Africa/Harare"},
                                               {"CNT", "America/St_Johns"},
                                               {"CST", "America/Chicago"},
                                               {"CTT", "Asia/Shanghai"},
                                               {"EAT", "Africa/Addis_Ababa"},
                                               {"ECT", "Europe/Paris"},
                                               {"IET", "America/Indiana/Indianapolis"},
                                               {"IST", "Asia/Kolkata"},
                                               {"JST", "Asia/Tokyo"},
                                               {"MIT", "Pacific/Apia"},
                                               {"NET", "Asia/Yerevan"},
                                               {"NST", "Pacific/Auckland"},
                                               {"PLT", "Asia/Karachi"},
                                               {"PNT", "America/Phoenix"},
                                               {"PRT", "America/Puerto_Rico"},
                                               {"PST", "America/Los_Angeles"},
                                               {"SST", "Pacific/Guadalcanal"},
                                               {"VST", "Asia/Ho_Chi_Minh"}};

/// "+2", "-08:00", "+0530", in seconds.
std::optional<int> parse_offset(std::string_view s) {
  if (s.size() < 2 || (s[0] != '+' && s[0] != '-')) return std::nullopt;
  std::string digits;
  size_t colon = s.find(':');
  for (size_t i = 1; i < s.size(); ++i) {
    if (i == colon) continue;
    if (s[i] < '0' || s[i] > '9') return std::nullopt;
    digits += s[i];
  }
  if (digits.size() == 1 || (colon == 2 && digits.size() == 3)) digits.insert(digits.begin(), '0');
  if (digits.size() == 2) digits += "00";
  if (digits.size() != 4 || (colon != std::string_view::npos && s.size() - colon != 3)) return std::nullopt;
  int number = 0;
  std::from_chars(digits.data(), digits.data() + 4, number);
  int hours = number / 100, minutes = number % 100;
  if (hours > 18 || minutes > 59) return std::nullopt;
  return (s[0] == '-' ? -1 : 1) * (hours * 3600 + minutes * 60);
}

}  // namespace

std::unique_ptr<TimeZone> TimeZone::compile(std::string_view name) {
  auto made = [](cctz::time_zone zone) {
    return std::unique_ptr<TimeZone>(new TimeZone(std::make_unique<Rules>(Rules{zone})));
  };
  if (name == "Z") return made(cctz::utc_time_zone());
  std::string_view offset = name;
  for (std::string_view prefix : {"UTC", "GMT", "UT"}) {
    if (name == prefix) return made(cctz::utc_time_zone());
    if (offset.data() == name.data() && name.starts_with(prefix)) offset.remove_prefix(prefix.size());
  }
  if (auto seconds = parse_offset(offset)) return made(cctz::fixed_time_zone(cctz::seconds(*seconds)));
  for (const auto& [short_name, full] : kShortNames)
    if (name == short_name) name = full;
  const auto zone = load_zone(std::string(name));
  return zone ? made(*zone) : nullptr;
}

bool TimeZone::is_utc() const { return rules_->zone == cctz::utc_time_zone(); }

int64_t TimeZone::to_local(int64_t utc_ms) const {
  return utc_ms + int64_t{1000} * rules_->zone.lookup(Seconds(cctz::seconds(seconds_of(utc_ms)))).offset;
}

int64_t TimeZone::to_utc(int64_t local_ms, Repeated repeated) const {
  int64_t local = seconds_of(local_ms);
  cctz::civil_second civil = cctz::civil_second(1970, 1, 1) + local;
  // `pre` applies the offset from before the change of the clock, `post` the one after it.
  auto found = rules_->zone.lookup(civil);
  bool last = found.kind == cctz::time_zone::civil_lookup::REPEATED && repeated == Repeated::last;
  int64_t utc = (last ? found.post : found.pre).time_since_epoch().count();
  return utc * 1000 + (local_ms - local * 1000);
}

int64_t TimeZone::passed(int64_t utc_ms) const {
  if (utc_ms == INT64_MIN || utc_ms == INT64_MAX) return utc_ms;
  int64_t local_ms = to_local(utc_ms), local = seconds_of(local_ms);
  auto found = rules_->zone.lookup(cctz::civil_second(1970, 1, 1) + local);
  bool comes_again = found.kind == cctz::time_zone::civil_lookup::REPEATED &&
                     seconds_of(utc_ms) < found.trans.time_since_epoch().count();
  if (!comes_again) return local_ms;
  int64_t change = found.trans.time_since_epoch().count();
  return (change + rules_->zone.lookup(found.trans).offset) * 1000 - 1;
}

int64_t TimeZone::passes_at(int64_t local_ms) const {
  if (local_ms == INT64_MIN || local_ms == INT64_MAX) return local_ms;
  auto found = rules_->zone.lookup(cctz::civil_second(1970, 1, 1) + seconds_of(local_ms));
  if (found.kind == cctz::time_zone::civil_lookup::SKIPPED) return found.trans.time_since_epoch().count() * 1000;
  return to_utc(local_ms, Repeated::last);
}

}  // namespace weir
