#include <algorithm>

#include "base/text/time_zone.h"
#include "processor/expr/calendar.h"
#include "processor/expr/date_order.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/log_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_format.h"
#include "processor/expr/time_parser.h"
#include "processor/expr/time_range.h"
#include "processor/functions/each_row.h"
#include "processor/functions/registry.h"
#include "processor/typing/coercion.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

// Units of time. The parser passes the word of EXTRACT(MONTH FROM t) as a constant text.

enum class Unit : uint8_t {
  nanosecond,
  microsecond,
  millisecond,
  second,
  minute,
  hour,
  day,
  week,
  month,
  quarter,
  year,
  decade,
  century,
  millennium,
  day_of_week,
  iso_day_of_week,
  day_of_year,
  iso_year,
  epoch
};

struct NamedUnit {
  const char* name;
  Unit unit;
  int64_t millis = 0;  // or months
  int64_t months = 0;

  static std::unique_ptr<const NamedUnit> compile(Text name);
};
constexpr NamedUnit kUnits[] = {{"SECOND", Unit::second, 1000},
                                {"MINUTE", Unit::minute, 60'000},
                                {"HOUR", Unit::hour, 3'600'000},
                                {"DAY", Unit::day, kMillisPerDay},
                                {"WEEK", Unit::week, 7 * kMillisPerDay},
                                {"MONTH", Unit::month, 0, 1},
                                {"QUARTER", Unit::quarter, 0, 3},
                                {"YEAR", Unit::year, 0, 12},
                                {"DECADE", Unit::decade},
                                {"CENTURY", Unit::century},
                                {"MILLENNIUM", Unit::millennium},
                                {"MILLISECOND", Unit::millisecond, 1},
                                {"MICROSECOND", Unit::microsecond},
                                {"NANOSECOND", Unit::nanosecond},
                                {"DOW", Unit::day_of_week},
                                {"ISODOW", Unit::iso_day_of_week},
                                {"DOY", Unit::day_of_year},
                                {"ISOYEAR", Unit::iso_year},
                                {"EPOCH", Unit::epoch}};
constexpr size_t kUnitsOfIntervals = 8, kUnitsOfRounding = 12, kUnitsOfExtract = std::size(kUnits);

std::unique_ptr<const NamedUnit> NamedUnit::compile(Text name) {
  for (const NamedUnit& u : kUnits)
    if (name == u.name) return std::make_unique<const NamedUnit>(u);
  return nullptr;
}

/// An error unless argument `k` is one of the first `count` units.
Status check_unit(const CallSite& site, size_t k, size_t count) {
  const Expr& unit = *site.args[k];
  std::vector<std::string> names;
  for (size_t i = 0; i < count; ++i) names.push_back(kUnits[i].name);
  if (unit.op == Op::literal && std::find(names.begin(), names.end(), unit.text) != names.end()) return {};
  return sql_error(site.args_at[k],
                   site.name + " does not take the unit `" + unit.text + "`" + name_hint(unit.text, names));
}

/// The same for a unit of a time: a TIME knows none above the hour.
Status check_unit_of(const CallSite& site, size_t unit, size_t time, size_t count) {
  TRY(check_unit(site, unit, count));
  const std::string& name = site.args[unit]->text;
  const bool within_day = name == "HOUR" || name == "MINUTE" || name.ends_with("SECOND");
  if (site.args[time]->type.kind != TypeKind::time || within_day) return {};
  return sql_error(site.args_at[unit], "a TIME has no " + name);
}

/// The year of the ISO week, and the week: the one that holds the Thursday.
std::pair<int64_t, int64_t> iso_week(int64_t days) {
  int64_t thursday = days - floor_mod(days + 3, 7) + 3;
  int64_t year = date_of(thursday).year;
  return {year, (thursday - days_of(year, 1, 1)) / 7 + 1};
}

/// Of a time before 1970, Flink cuts the day towards 1970 and gives negative hours, minutes and seconds; so does this.
int64_t extract(Row& row, Text unit, int64_t time) {
  int64_t t = row.local(1, time), days = t / kMillisPerDay;
  Date date = date_of(days);
  auto period = [](int64_t year, int64_t years) { return (year > 0 ? year + years - 1 : year - years + 1) / years; };
  switch (row.compiled<const NamedUnit>(0, unit)->unit) {
    case Unit::nanosecond:
      return t % 1000 * 1'000'000;
    case Unit::microsecond:
      return t % 1000 * 1000;
    case Unit::millisecond:
      return t % 1000;
    case Unit::second:
      return t % 60'000 / 1000;
    case Unit::minute:
      return t % 3'600'000 / 60'000;
    case Unit::hour:
      return t % kMillisPerDay / 3'600'000;
    case Unit::day:
      return date.day;
    case Unit::week:
      return iso_week(days).second;
    case Unit::month:
      return date.month;
    case Unit::quarter:
      return (date.month + 2) / 3;
    case Unit::year:
      return date.year;
    case Unit::decade:
      return date.year / 10;
    case Unit::century:
      return period(date.year, 100);
    case Unit::millennium:
      return period(date.year, 1000);
    case Unit::day_of_week:
      return day_of_week(days) + 1;
    case Unit::iso_day_of_week:
      return floor_mod(days + 3, 7) + 1;
    case Unit::day_of_year:
      return days - days_of(date.year, 1, 1) + 1;
    case Unit::iso_year:
      return iso_week(days).first;
    case Unit::epoch:
      return t / 1000;  // of the local time, too
  }
  return 0;
}

int64_t extract_fine(Row& row, Text unit, Text time) {
  const FineTime t = load_fine_time(time);
  const Unit u = row.compiled<const NamedUnit>(0, unit)->unit;
  return extract(row, unit, t.millis) + (u == Unit::nanosecond ? t.nanos : u == Unit::microsecond ? t.nanos / 1000 : 0);
}

template <Unit kUnit>
Result<ExprPtr> bind_extract(CallSite& site) {
  for (const NamedUnit& u : kUnits)
    if (u.unit == kUnit)
      return bind_call({site.dialect, "EXTRACT", site.at, {make_string(u.name), site.args[0]}, {site.at, site.at}, {}});
  return site.args[0];
}

/// YEAR(t) for EXTRACT(YEAR FROM t).
Function part(const char* name, Result<ExprPtr> (*bind)(CallSite&), const char* text, FunctionExample example) {
  return {.name = name, .parameters = "DATETIME", .bind = bind, .text = text, .examples = {example}};
}

/// Flink rounds dates by rules of its own: a week begins on Sunday; rounding up gives the next quarter, decade, century
/// or millennium even at its very start; the time of day does not count for months and years.
int64_t round_date(Unit unit, int64_t days, bool up) {
  Date date = date_of(days);
  int64_t year = date.year;
  bool later = date.month > 1 || date.day > 1;
  auto start = [](int64_t y, int64_t month) { return days_of(y, month, 1); };
  switch (unit) {
    case Unit::week: {
      int64_t past = day_of_week(days);
      return days - past + (up && past > 0 ? 7 : 0);
    }
    case Unit::month:
      return start(year, date.month + (up && date.day > 1));
    case Unit::quarter:
      return start(year, ((date.month + 2) / 3 + (up && later)) * 3 - 2);
    case Unit::year:
      return start(year + (up && later), 1);
    case Unit::decade:
      return start(10 * (year / 10 + up), 1);
    case Unit::century:
      return start(100 * ((year + 99) / 100) + (up ? 1 : -99), 1);
    default:
      return start(1000 * ((year + 999) / 1000) + (up ? 1 : -999), 1);
  }
}

/// In the session's zone, a day on which the clock changes is rounded with the offset of `time`, as Flink does.
template <bool kUp>
int64_t round_time(Row& row, int64_t time, Text unit) {
  const NamedUnit& u = *row.compiled<const NamedUnit>(1, unit);
  if (row.type(0).kind == TypeKind::date)
    return u.millis && u.unit != Unit::week ? time : round_date(u.unit, time, kUp);
  int64_t t = row.local(0, time), offset = t - time;
  if (u.millis && u.unit != Unit::week) return floor_div(t + (kUp ? u.millis - 1 : 0), u.millis) * u.millis - offset;
  return round_date(u.unit, t / kMillisPerDay, kUp) * kMillisPerDay - offset;
}

int64_t add_months_to(int64_t time, int64_t months) {
  const int64_t days = floor_div(time, kMillisPerDay);
  // Like all integers, a time that does not fit wraps around.
  const auto later = static_cast<uint64_t>(add_months(days, static_cast<int32_t>(months)) - days);
  return static_cast<int64_t>(static_cast<uint64_t>(time) + later * static_cast<uint64_t>(kMillisPerDay));
}

int64_t timestamp_add(Row& row, Text unit, int64_t count, int64_t time) {
  const NamedUnit& u = *row.compiled<const NamedUnit>(0, unit);
  auto times = [](int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) * static_cast<uint64_t>(b));
  };
  const TypeKind kind = row.type(2).kind;
  if (kind == TypeKind::time) return u.months ? time : time_of_day(time + times(count, u.millis) % kMillisPerDay);
  if (kind == TypeKind::date && !u.months) return time + times(count, u.millis / kMillisPerDay);
  if (kind == TypeKind::date) return add_months(time, static_cast<int32_t>(times(count, u.months)));
  if (u.months) return add_months_to(time, times(count, u.months));
  return static_cast<int64_t>(static_cast<uint64_t>(time) + static_cast<uint64_t>(times(count, u.millis)));
}

Text timestamp_add_fine(Row& row, Text unit, int64_t count, Text time) {
  FineTime t = load_fine_time(time);
  t.millis = timestamp_add(row, unit, count, t.millis);
  return row.keep(decimal_bytes(nanos_of(t)));
}
Result<ExprPtr> bind_timestamp_add_fine(CallSite& site) {
  static const Function function{.name = "TIMESTAMPADD", .parameters = "", .eval = each_row<timestamp_add_fine>};
  const Type type = site.args[2]->type;
  return make_call(function, type, std::move(site.args));
}

/// A part of a day makes a TIMESTAMP of a DATE.
Result<ExprPtr> bind_timestamp_add(CallSite& site) {
  const auto unit = NamedUnit::compile(site.args[0]->text);
  if (site.args[2]->type.kind == TypeKind::date && unit->millis % kMillisPerDay != 0)
    site.args[2] = coerce(site.args[2], kTimestamp3);
  Type type = site.args[2]->type;
  return make_call(*find_function("TIMESTAMPADD"), type, std::move(site.args));
}

/// Whole months from `a` to `b`; a month is whole once its day and time of day are reached.
int64_t months_between(int64_t a, int64_t b) {
  if (b < a) return -months_between(b, a);
  Date from = date_of(floor_div(a, kMillisPerDay)), to = date_of(floor_div(b, kMillisPerDay));
  int64_t months = (to.year - from.year) * 12 + to.month - from.month;
  return add_months_to(a, months) > b ? months - 1 : months;
}

int64_t timestamp_diff(Row& row, Text unit, int64_t from, int64_t to) {
  from = row.millis(1, from), to = row.millis(2, to);
  const NamedUnit& u = *row.compiled<const NamedUnit>(0, unit);
  return u.months ? months_between(from, to) / u.months
                  : static_cast<int64_t>(static_cast<uint64_t>(to) - static_cast<uint64_t>(from)) / u.millis;
}

// Times as text.

/// The second argument of TO_TIMESTAMP.
struct ReadFormat {
  TimePattern pattern;
  static std::unique_ptr<ReadFormat> compile(Text text) {
    std::string why;
    auto pattern = TimePattern::compile(text, why);
    return pattern ? std::make_unique<ReadFormat>(ReadFormat{std::move(*pattern)}) : nullptr;
  }
};

template <TimeFormat::Style kStyle>
struct WriteFormat {
  TimeFormat format;
  static std::unique_ptr<WriteFormat> compile(Text text) {
    std::string why;
    auto format = TimeFormat::compile(text, kStyle, why);
    return format ? std::make_unique<WriteFormat>(WriteFormat{std::move(*format)}) : nullptr;
  }
};
using JavaTimeFormat = WriteFormat<TimeFormat::Style::date_time>;
using SimpleFormat = WriteFormat<TimeFormat::Style::simple>;
constexpr Text kDefaultFormat = "yyyy-MM-dd HH:mm:ss";

/// An error if argument 2 is a constant with an unsupported pattern. `compile` is that of its class, and sets `why`.
template <class Compile>
Status check_pattern(const CallSite& site, Compile&& compile, const char* letters) {
  if (site.args.size() < 2 || site.args[1]->op != Op::literal || site.args[1]->null) return {};
  const std::string& text = site.args[1]->text;
  std::string why;
  if (compile(text, why)) return {};
  return sql_error(site.args_at[1], "the format '" + text + "' has " + why + "; supported are " + letters);
}

Status check_read_format(const CallSite& site) {
  return check_pattern(site, TimePattern::compile, "y M d H h m s S a X x, 'quoted text' and [optional parts]");
}
Status check_java_format(const CallSite& site) {
  auto compile = [](Text text, std::string& why) {
    return TimeFormat::compile(text, TimeFormat::Style::date_time, why);
  };
  return check_pattern(site, compile, "y M d D E H h K k m s S a and 'quoted text'");
}
Status check_simple_format(const CallSite& site) {
  auto compile = [](Text text, std::string& why) { return TimeFormat::compile(text, TimeFormat::Style::simple, why); };
  return check_pattern(site, compile, "y M d D E H h K k m s S a X Z and 'quoted text'");
}

/// 1999-9-10 [05:20:10] is accepted with and without a format. Text that is not a time gives NULL.
std::optional<int64_t> to_timestamp(Row& row, Text s, std::optional<Text> format) {
  if (!format) return parse_timestamp(s, TimeLayout::cast);
  const ReadFormat* f = row.compiled<ReadFormat>(1, *format);
  if (!f) return std::nullopt;
  auto v = f->pattern.parse(s);
  return v ? v : parse_timestamp(trim_blanks(s), TimeLayout::cast);
}

std::optional<int64_t> to_timestamp_in_zone(Row& row, Text s, Text format, Text zone) {
  auto local = to_timestamp(row, s, format);
  const TimeZone* z = row.compiled<TimeZone>(2, zone);
  if (!local || !z) return std::nullopt;
  return z->to_utc(*local);
}

std::optional<int64_t> valid_millis(int64_t ms) { return is_valid_time(ms) ? std::optional(ms) : std::nullopt; }

Text log_date(Row& row, Text text, Text order) {
  const std::optional<DateOrder> known = date_order_named(order);
  if (!known) return row.fail("LOG_DATE takes the order 'dmy', 'mdy' or 'ymd'"), Text{};
  return row.keep(row.buffer() = ordered_date(text, *known));
}

/// A monitor calls this twice for each record, so it does without each_row(). Neighbours often have the same text.
void log_times(FunctionCall& call) {
  const Vector &texts = *call.in[0], &zones = *call.in[1];
  const Vector* timestamps = call.in.size() > 2 ? call.in[2] : nullptr;
  Row row(call);
  Text last_text;
  int64_t last_day = 0;  // The day of the record's timestamp may give the year.
  std::optional<LogTime> time;
  call.rows.each([&](size_t i) {
    call.out.null[i] = 1;
    if (texts.null[i] || zones.null[i] || (timestamps && timestamps->null[i])) return;
    const int64_t written = timestamps ? timestamps->ints[i] : LogTime::kNoTimestamp;
    if (texts.strings[i] != last_text || written / kMillisPerDay != last_day) {
      last_text = texts.strings[i];
      last_day = written / kMillisPerDay;
      time = LogTime::parse(last_text, written);
    }
    if (!time) return;
    int64_t ms = time->ms;
    if (time->form == LogTime::Form::local) {
      const auto* zone = row.compiled<TimeZone>(1, zones.strings[i]);
      if (!zone) return;
      ms = time->instant(*zone, written);
    }
    call.out.ints[i] = ms;
    call.out.null[i] = ms - kLogTimeAheadMsMax > written || !is_valid_time(ms);
  });
}

std::optional<int64_t> epoch_to_time(int64_t v, std::optional<int64_t> precision) {
  int64_t ms = 0;
  if (__builtin_mul_overflow(v, precision.value_or(3) == 0 ? 1000 : 1, &ms)) return std::nullopt;
  return valid_millis(ms);
}

std::optional<int64_t> real_epoch_to_time(double v, std::optional<int64_t> precision) {
  return valid_millis(saturating_int(precision.value_or(3) == 0 ? v * 1000 : v));
}

/// Nearly every job computes its event time with this.
void epochs_to_times(FunctionCall& call) {
  if (call.in[0]->type.is_float()) return each_row<real_epoch_to_time>(call);
  if (call.in.size() > 1 && call.in[1]->ints[0] == 0) return each_row<epoch_to_time>(call);  // a literal
  const int64_t* epochs = call.in[0]->ints.data();
  const uint8_t* nulls = call.in[0]->null.data();
  int64_t* times = call.out.ints.data();
  uint8_t* invalid = call.out.null.data();
  call.rows.each([=](size_t i) {
    times[i] = epochs[i];
    invalid[i] = nulls[i] | !is_valid_time(epochs[i]);
  });
}

Status check_precision(const CallSite& site) {
  if (site.args.size() < 2) return {};
  const Expr& p = *site.args[1];
  if (p.op == Op::literal && !p.null && (p.integer == 0 || p.integer == 3)) return {};
  return sql_error(site.at, "the precision of TO_TIMESTAMP_LTZ is 0 (seconds) or 3 (milliseconds)");
}

Status check_zone(const CallSite& site, size_t k) {
  const Expr& zone = *site.args[k];
  if (zone.op != Op::literal || zone.null || TimeZone::compile(zone.text)) return {};
  return sql_error(site.args_at[k], "unknown time zone '" + zone.text + "'; expected one such as 'Europe/Berlin'");
}

Text format_time(Row& row, FineTime time, Text format) {
  const auto* f = row.compiled<JavaTimeFormat>(1, format);
  if (!f) return row.fail("DATE_FORMAT does not support the format '" + std::string(format) + "'"), Text{};
  std::string& out = row.buffer();
  f->format.append(out, row.local(0, time.millis), 0, time.nanos, true);
  return row.keep(out);
}
Text date_format(Row& row, int64_t time, Text format) { return format_time(row, {time, 0}, format); }
Text date_format_fine(Row& row, Text time, Text format) { return format_time(row, load_fine_time(time), format); }

const TimeFormat& default_format() {
  static const TimeFormat format = SimpleFormat::compile(kDefaultFormat)->format;
  return format;
}

std::optional<Text> date_format_of_text(Row& row, Text time, Text format) {
  const auto* f = row.compiled<SimpleFormat>(1, format);
  auto t = default_format().parse(time, nullptr);
  if (!f || !t) return std::nullopt;
  std::string& out = row.buffer();
  f->format.append(out, *t, 0);
  return row.keep(out);
}

std::optional<int64_t> to_date(Row& row, Text text, std::optional<Text> format) {
  if (!format) return cast_to_date(text);
  const auto* f = row.compiled<SimpleFormat>(1, *format);
  auto time = f ? f->format.parse(text, nullptr) : std::nullopt;
  return time ? std::optional(day_of(*time)) : std::nullopt;
}

/// Of the record's partition, before the record: the one that decides whether it is late.
void current_watermark(FunctionCall& c) {
  const int64_t* watermark = c.context.watermark_before;
  c.rows.each([&](size_t i) {
    c.out.null[i] = !watermark || watermark[i] == INT64_MIN;
    if (!c.out.null[i]) c.out.ints[i] = watermark[i];
  });
}

std::optional<Text> from_unixtime(Row& row, int64_t seconds, std::optional<Text> format) {
  const auto* f = row.compiled<SimpleFormat>(1, format.value_or(kDefaultFormat));
  int64_t ms = 0;
  if (!f || __builtin_mul_overflow(seconds, 1000, &ms)) return std::nullopt;
  int64_t local = row.zone() ? row.zone()->to_local(ms) : ms;
  std::string& out = row.buffer();
  f->format.append(out, local, local - ms);
  return row.keep(out);
}

int64_t unix_timestamp(Row& row, Text time, std::optional<Text> format) {
  const auto* f = row.compiled<SimpleFormat>(1, format.value_or(kDefaultFormat));
  auto ms = f ? f->format.parse(time, row.zone()) : std::nullopt;
  return ms ? *ms / 1000 : INT64_MIN;
}

/// As for Java, a name that is no zone means GMT; constants are checked when the script is compiled.
std::optional<Text> convert_tz(Row& row, Text time, Text from, Text to) {
  auto utc = default_format().parse(time, row.compiled<TimeZone>(1, from));
  if (!utc) return std::nullopt;
  const TimeZone* zone = row.compiled<TimeZone>(2, to);
  std::string& out = row.buffer();
  default_format().append(out, zone ? zone->to_local(*utc) : *utc, 0);
  return row.keep(out);
}

}  // namespace

const std::vector<Function>& time_functions() {
  static const std::vector<Function> rows = {
      {.name = "TO_TIMESTAMP",
       .parameters = "STRING [, STRING]",
       .result = kTimestamp3,
       .eval = each_row<to_timestamp>,
       .check = check_read_format,
       .text =
           "Reads a time in the given format, or as `yyyy-MM-dd[ HH:mm:ss[.fraction]]`; NULL if the text is not one.",
       .examples = {{"TO_TIMESTAMP('10/09/1999 05:20', 'dd/MM/yyyy HH:mm')", "1999-09-10 05:20:00.000"}}},
      {.name = "TO_DATE",
       .parameters = "STRING [, STRING]",
       .result = kDate,
       .eval = each_row<to_date>,
       .check = check_simple_format,
       .text = "Reads a date in the given format, or as `yyyy[-MM[-dd]]` up to the first blank; NULL if the text is "
               "not one.",
       .examples = {{"TO_DATE('10.09.1999', 'dd.MM.yyyy')", "1999-09-10"}}},
      {.name = "TO_TIMESTAMP_LTZ",
       .parameters = "NUMBER [, INTEGER]",
       .result = kTimestampLtz3,
       .eval = epochs_to_times,
       .check = check_precision,
       .bind = [](CallSite& site) -> Result<ExprPtr> {
         if (site.args[0]->type.is_decimal()) site.args[0] = coerce(site.args[0], kDouble);
         return make_call(*find_function("TO_TIMESTAMP_LTZ"), kTimestampLtz3, std::move(site.args));
       },
       .text =
           "The time that many milliseconds after 1970 in UTC, or seconds if the second argument is 0 rather than 3.",
       .examples = {{"TO_TIMESTAMP_LTZ(1700000000, 0)", "2023-11-14 22:13:20.000"}}},
      {.name = "TO_TIMESTAMP_LTZ",
       .parameters = "STRING [, STRING]",
       .result = kTimestampLtz3,
       .eval = each_row<to_timestamp>,
       .check = check_read_format,
       .text = "Reads a time in UTC, as `TO_TIMESTAMP` does.",
       .examples = {{"TO_TIMESTAMP_LTZ('1999-9-10 5:20:10')", "1999-09-10 05:20:10.000"}}},
      {.name = "TO_TIMESTAMP_LTZ",
       .parameters = "STRING, STRING, STRING",
       .result = kTimestampLtz3,
       .eval = each_row<to_timestamp_in_zone>,
       .check = [](const CallSite& site) -> Status {
         TRY(check_read_format(site));
         return check_zone(site, 2);
       },
       .text = "Reads a time in the time zone that the third argument names.",
       .examples = {{"TO_TIMESTAMP_LTZ('2024-07-01 12:00', 'yyyy-MM-dd HH:mm', 'Europe/Berlin')",
                     "2024-07-01 10:00:00.000"}}},
      {.name = "LOG_TIME",
       .parameters = "STRING, STRING [, TIMESTAMP]",
       .result = kTimestampLtz3,
       .eval = log_times,
       .check = [](const CallSite& site) { return check_zone(site, 1); },
       .text = "Reads [a time as logs have it](../monitor/logs.md#times), or an epoch in any unit; NULL if the text is "
               "neither. The "
               "second argument is the zone of a time that has none. The third is the record's timestamp: it gives a "
               "missing year, and a time more than 10 minutes after it is NULL. Not in Flink.",
       .examples = {{"LOG_TIME('01/Jul/2024:12:00:00 +0200', 'UTC')", "2024-07-01 10:00:00.000"},
                    {"LOG_TIME('2024-07-01 18:00:00,250', 'Asia/Shanghai')", "2024-07-01 10:00:00.250"}}},
      {.name = "LOG_DATE",
       .parameters = "STRING, STRING",
       .result = kString,
       .eval = each_row<log_date>,
       .text = "Rewrites a time whose date is ambiguous, so that `LOG_TIME` reads it. The second argument is the order "
               "of day, month and year: `dmy`, `mdy` or `ymd`. Any other text stays as it is. Not in Flink.",
       .examples = {{"LOG_DATE('05/06/24 07:08:09', 'dmy')", "2024-06-05 07:08:09"}}},
      {.name = "DATE_FORMAT",
       .parameters = "TIMESTAMP, STRING",
       .result = kString,
       .eval = each_row<date_format>,
       .check = check_java_format,
       .text = "Writes a time in the given format, `TIMESTAMP_LTZ` in the session's time zone.",
       .examples = {{"DATE_FORMAT(TIMESTAMP '2024-05-06 07:08:09', 'dd.MM.yy HH:mm')", "06.05.24 07:08"}}},
      {.name = "DATE_FORMAT",
       .parameters = "NANOTIME, STRING",
       .result = kString,
       .eval = each_row<date_format_fine>,
       .check = check_java_format,
       .text = "The same with up to nine digits of a second.",
       .examples = {{"DATE_FORMAT(TIMESTAMP '2024-05-06 07:08:09.123456', 'ss.SSSSSS')", "09.123456"}},
       .usage = "DATE_FORMAT(TIMESTAMP(9), STRING)"},
      {.name = "DATE_FORMAT",
       .parameters = "STRING, STRING",
       .result = kString,
       .eval = each_row<date_format_of_text>,
       .check = check_simple_format,
       .text = "The same for a time in the form `yyyy-MM-dd HH:mm:ss`.",
       .examples = {{"DATE_FORMAT('2018-03-14 01:02:03', 'yyyy/MM/dd HH')", "2018/03/14 01"}}},
      {.name = "EXTRACT",
       .parameters = "STRING, DATETIME",
       .result = kBigint,
       .eval = each_row<extract>,
       .check = [](const CallSite& site) { return check_unit_of(site, 0, 1, kUnitsOfExtract); },
       .text = "A part of a time. Units: `MILLENNIUM` to `NANOSECOND`, `DOW` (1 for Sunday), `ISODOW` (1 for Monday), "
               "`DOY`, `WEEK` and `ISOYEAR` (ISO 8601), `EPOCH` (seconds since 1970).",
       .examples = {{"EXTRACT(DOY FROM TIMESTAMP '2024-03-01 00:00:00')", "61"}},
       .usage = "EXTRACT(unit FROM DATETIME)"},
      {.name = "EXTRACT",
       .parameters = "STRING, NANOTIME",
       .result = kBigint,
       .eval = each_row<extract_fine>,
       .check = [](const CallSite& site) { return check_unit(site, 0, kUnitsOfExtract); },
       .text = "The same with all digits for `MICROSECOND` and `NANOSECOND`.",
       .examples = {{"EXTRACT(MICROSECOND FROM TIMESTAMP '2024-05-06 07:08:09.123456')", "123456"}},
       .usage = "EXTRACT(unit FROM TIMESTAMP(9))"},
      part("YEAR", bind_extract<Unit::year>, "The year.", {"YEAR(TIMESTAMP '2024-05-06 07:08:09')", "2024"}),
      part("QUARTER", bind_extract<Unit::quarter>, "The quarter of the year.",
           {"QUARTER(TIMESTAMP '2024-05-06 07:08:09')", "2"}),
      part("MONTH", bind_extract<Unit::month>, "The month.", {"MONTH(TIMESTAMP '2024-05-06 07:08:09')", "5"}),
      part("WEEK", bind_extract<Unit::week>, "The week of the year (ISO 8601).",
           {"WEEK(TIMESTAMP '2024-05-06 07:08:09')", "19"}),
      part("DAYOFYEAR", bind_extract<Unit::day_of_year>, "The day of the year.",
           {"DAYOFYEAR(TIMESTAMP '2024-05-06 07:08:09')", "127"}),
      part("DAYOFMONTH", bind_extract<Unit::day>, "The day of the month.",
           {"DAYOFMONTH(TIMESTAMP '2024-05-06 07:08:09')", "6"}),
      part("DAYOFWEEK", bind_extract<Unit::day_of_week>, "The day of the week, 1 for Sunday.",
           {"DAYOFWEEK(TIMESTAMP '2024-05-06 07:08:09')", "2"}),
      part("HOUR", bind_extract<Unit::hour>, "The hour.", {"HOUR(TIMESTAMP '2024-05-06 07:08:09')", "7"}),
      part("MINUTE", bind_extract<Unit::minute>, "The minute.", {"MINUTE(TIMESTAMP '2024-05-06 07:08:09')", "8"}),
      part("SECOND", bind_extract<Unit::second>, "The second.", {"SECOND(TIMESTAMP '2024-05-06 07:08:09')", "9"}),
      {.name = "FLOOR",
       .parameters = "DATETIME, STRING",
       .eval = each_row<round_time<false>>,
       .check = [](const CallSite& site) { return check_unit_of(site, 1, 0, kUnitsOfRounding); },
       .text = "Rounds a time down to a unit from `MILLISECOND` to `MILLENNIUM`. Weeks begin on Sunday.",
       .examples = {{"FLOOR(TIMESTAMP '2024-05-06 07:08:09' TO HOUR)", "2024-05-06 07:00:00.000"}},
       .usage = "FLOOR(DATETIME TO unit)"},
      {.name = "CEIL",
       .parameters = "DATETIME, STRING",
       .eval = each_row<round_time<true>>,
       .check = [](const CallSite& site) { return check_unit_of(site, 1, 0, kUnitsOfRounding); },
       .text = "Rounds a time up.",
       .examples = {{"CEIL(TIMESTAMP '2024-05-06 07:08:09' TO HOUR)", "2024-05-06 08:00:00.000"}},
       .usage = "CEIL(DATETIME TO unit)"},
      {.name = "TIMESTAMPADD",
       .parameters = "STRING, BIGINT, DATETIME",
       .eval = each_row<timestamp_add>,
       .check = [](const CallSite& site) { return check_unit(site, 0, kUnitsOfIntervals); },
       .bind = bind_timestamp_add,
       .text = "Adds a number of units from `SECOND` to `YEAR`. A `DATE` plus hours is a `TIMESTAMP`.",
       .examples = {{"TIMESTAMPADD(MONTH, 1, TIMESTAMP '2024-01-31 12:00:00')", "2024-02-29 12:00:00.000"}},
       .usage = "TIMESTAMPADD(unit, INTEGER, DATETIME)"},
      {.name = "TIMESTAMPADD",
       .parameters = "STRING, BIGINT, NANOTIME",
       .check = [](const CallSite& site) { return check_unit(site, 0, kUnitsOfIntervals); },
       .bind = bind_timestamp_add_fine,
       .text = "The same; the digits of the second are kept.",
       .examples = {{"TIMESTAMPADD(MONTH, 1, TIMESTAMP '2024-01-31 12:00:00.123456')", "2024-02-29 12:00:00.123456"}},
       .usage = "TIMESTAMPADD(unit, INTEGER, TIMESTAMP(9))"},
      {.name = "TIMESTAMPDIFF",
       .parameters = "STRING, DATETIME, DATETIME",
       .result = kInt,
       .eval = each_row<timestamp_diff>,
       .check = [](const CallSite& site) -> Status {
         auto local = [](Type t) { return t.kind == TypeKind::date || t.kind == TypeKind::timestamp; };
         Type from = site.args[1]->type, to = site.args[2]->type;
         if (from.kind != to.kind && !(local(from) && local(to)))
           return sql_error(site.at, "TIMESTAMPDIFF needs two times of one type; CAST one of them");
         return check_unit(site, 0, kUnitsOfIntervals);
       },
       .text = "Whole units from the first time to the second.",
       .examples = {{"TIMESTAMPDIFF(MINUTE, TIMESTAMP '2024-01-01 00:00:00', TIMESTAMP '2024-01-01 01:30:59')", "90"}},
       .usage = "TIMESTAMPDIFF(unit, DATETIME, DATETIME)"},
      {.name = "UNIX_TIMESTAMP",
       .parameters = "STRING [, STRING]",
       .result = kBigint,
       .eval = each_row<unix_timestamp>,
       .check = check_simple_format,
       .text = "Seconds from 1970 to a time in the session's time zone, written in the given format or as `yyyy-MM-dd "
               "HH:mm:ss`; -9223372036854775808 if the text is not a time.",
       .examples = {{"UNIX_TIMESTAMP('2023-11-14 22:13:20')", "1700000000"}}},
      {.name = "FROM_UNIXTIME",
       .parameters = "BIGINT [, STRING]",
       .result = kString,
       .eval = each_row<from_unixtime>,
       .check = check_simple_format,
       .text = "Writes the time that many seconds after 1970, in the session's time zone.",
       .examples = {{"FROM_UNIXTIME(1700000000)", "2023-11-14 22:13:20"}}},
      {.name = "CURRENT_WATERMARK",
       .parameters = "TIMESTAMP",
       .eval = current_watermark,
       .text =
           "The watermark of the record's partition before the record, NULL at its beginning; the record is late if "
           "its time is not later. The argument is the event time of a table."},
      {.name = "CONVERT_TZ",
       .parameters = "STRING, STRING, STRING",
       .result = kString,
       .eval = each_row<convert_tz>,
       .check = [](const CallSite& site) -> Status {
         TRY(check_zone(site, 1));
         return check_zone(site, 2);
       },
       .text = "Converts a time, written `yyyy-MM-dd HH:mm:ss`, from one time zone to another.",
       .examples = {{"CONVERT_TZ('2018-03-14 11:00:00', 'UTC', 'Asia/Shanghai')", "2018-03-14 19:00:00"}}},
  };
  return rows;
}

}  // namespace weir::processor
