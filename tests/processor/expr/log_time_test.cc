#include "processor/expr/log_time.h"

#include <gtest/gtest.h>

#include <random>

#include "base/text/time_text.h"
#include "base/text/time_zone.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

constexpr int64_t kLoggedMs = 1'714'979'289'000;  // 2024-05-06 07:08:09 UTC, a Monday

void expect_log_times(LogTime::Form form, int64_t ms, std::initializer_list<const char*> texts) {
  for (const char* text : texts) {
    const std::optional<LogTime> time = LogTime::parse(text, kLoggedMs);
    ASSERT_TRUE(time) << text;
    EXPECT_EQ(time->ms, ms) << text;
    EXPECT_EQ(time->form, form) << text;
  }
}

TEST(LogTime, ReadsTimesWithAZone) {
  expect_log_times(
      LogTime::Form::zoned, kLoggedMs,
      {"2024-05-06T07:08:09Z", "2024-05-06T15:08:09+08:00", "2024-05-06 02:08:09 -0500", "2024-05-06 09:08:09+02",
       "06/May/2024:12:38:09 +0530", "[06/May/2024:00:08:09 -0700]", "Mon, 06 May 2024 07:08:09 GMT",
       "Mon May  6 07:08:09 UTC 2024", "Mon May 06 09:08:09 +0200 2024",
       "Mon May 06 2024 15:08:09 GMT+0800 (China Standard Time)", "2024-05-06T15:08:09+08:00[Asia/Shanghai]"});
  expect_log_times(LogTime::Form::zoned, kLoggedMs + 123,
                   {"2024-05-06T07:08:09.123456789Z", "2024-05-06 07:08:09.123 UTC", "2024-05-06T15:08:09,123+0800",
                    "2024-05-06 15:08:09.1239 +0800 CST m=+0.000123"});
}

TEST(LogTime, ReadsTimesWithoutAZone) {
  expect_log_times(
      LogTime::Form::local, kLoggedMs,
      {"2024-05-06 07:08:09", "2024/05/06 07:08:09", "2024/5/6 - 7:08:09", "06.05.2024 07:08:09", "May  6 07:08:09",
       "May 6, 2024 7:08:09 AM", "2024-05-06 07:08:09 CST", "2024-05-06 07:08:09 MSK", "2024年5月6日 07:08:09"});
  expect_log_times(LogTime::Form::local, kLoggedMs + 120,
                   {"2024-05-06 07:08:09,12", "Mon May 06 07:08:09.120000 2024", "06-May-2024 07:08:09.120",
                    "06/May/2024:07:08:09.120", "06 May 2024 07:08:09.120"});
}

TEST(LogTime, ReadsEpochsInAnyUnit) {
  expect_log_times(LogTime::Form::epoch, kLoggedMs, {"1714979289", "1714979289.0", "1.714979289E9"});
  expect_log_times(LogTime::Form::epoch, kLoggedMs + 123,
                   {"1714979289.123", "1714979289.1239", "1714979289123", "1714979289123.9", "1714979289123999",
                    "1714979289123999999", "1.714979289123e+12"});
}

TEST(LogTime, RefusesWhatIsAmbiguousOrNoTime) {
  for (const char* text : {"", "-", "0", "12345", "2024-05-06", "07:08:09.123", "05/06/2024 07:08:09",
                           "24-05-06 07:08:09", "2024-02-30 07:08:09", "2024-05-06 25:08:09", "2024-05-06T07:0",
                           "1970-01-01T00:00:00Z", "0001-01-01T00:00:00Z", "failed at 2024-05-06 07:08:09",
                           "192.168.100.200", "1714979289x", "May 6 2024 13:08:09 PM", "2024-05-06T07:08:09+25:00"})
    EXPECT_FALSE(LogTime::parse(text, kLoggedMs)) << text;
  EXPECT_FALSE(LogTime::parse("May  6 07:08:09"));
}

TEST(LogTime, AMissingYearIsTheLastOneThatFits) {
  const int64_t new_year = *parse_time("2025-01-01T00:00:10Z");
  EXPECT_EQ(LogTime::parse("Dec 31 23:59:59", new_year)->ms, new_year - 11'000);
  EXPECT_EQ(LogTime::parse("Jan  1 08:00:00", new_year - 11'000)->ms, *parse_time("2025-01-01T08:00:00Z"));
}

TEST(LogTime, TheRecordsTimestampDecidesInTheHourThatComesTwice) {
  const auto berlin = TimeZone::compile("Europe/Berlin");
  const LogTime time = *LogTime::parse("2024-10-27 02:30:00");
  for (const char* instant : {"2024-10-27T00:30:00Z", "2024-10-27T01:30:00Z"})
    EXPECT_EQ(time.instant(*berlin, *parse_time(instant) + 2000), *parse_time(instant));
}

TEST(LogTime, ReadsWhatWasWrittenAndSurvivesDamage) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 20'000; ++i) {
    const auto ms = static_cast<int64_t>(100'000'000'000 + random() % 4'000'000'000'000);
    std::string text;
    if (i % 2 == 0) append_timestamp(text, ms, i % 4 == 0 ? 'T' : ' ');
    if (i % 2 == 1) text = std::to_string(ms) + std::string(random() % 3 * 3, '7');
    const std::optional<LogTime> time = LogTime::parse(text);
    ASSERT_TRUE(time && time->ms == ms) << text;
    text[random() % text.size()] = static_cast<char>(random());
    text.resize(1 + random() % text.size());
    if (const auto damaged = LogTime::parse(text, ms)) {
      ASSERT_LT(damaged->ms, int64_t{1} << 50) << text;
    }
  }
}

}  // namespace
}  // namespace weir::processor
