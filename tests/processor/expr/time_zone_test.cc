#include "base/text/time_zone.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"

namespace weir::processor {
namespace {

std::string local(const char* zone, const char* utc) {
  auto z = TimeZone::compile(zone);
  if (!z) return "no zone";
  std::string out;
  append_timestamp(out, z->to_local(*parse_timestamp(utc)));
  return out;
}

std::string utc(const char* zone, const char* local) {
  std::string out;
  append_timestamp(out, TimeZone::compile(zone)->to_utc(*parse_timestamp(local)));
  return out;
}

/// Prints noon UTC in some zones, with a database that is laid out as in Debian 13.
[[noreturn]] void convert_without_files_for_old_names() {
  const std::filesystem::path system = "/usr/share/zoneinfo";
  std::string folder = ::testing::TempDir() + "zones-XXXXXX";
  if (!::mkdtemp(folder.data())) std::_Exit(1);
  for (const char* part : {"America", "Europe", "tzdata.zi"})
    std::filesystem::create_symlink(system / part, folder + "/" + part);
  ::setenv("TZDIR", folder.c_str(), 1);
  for (const char* zone : {"US/Pacific", "Poland", "US/Nowhere"})
    std::fprintf(stderr, "%s;", local(zone, "2024-07-15 12:00:00").c_str());
  std::filesystem::remove_all(folder);
  std::_Exit(0);
}

TEST(TimeZone, KnowsOldNamesThatHaveNoFile) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // a new process has loaded no zone yet
  EXPECT_EXIT(convert_without_files_for_old_names(), ::testing::ExitedWithCode(0),
              "2024-07-15 05:00:00;2024-07-15 14:00:00;no zone;");
}

TEST(TimeZone, ConvertsByTheRulesOfTheDate) {
  EXPECT_EQ(local("Europe/Berlin", "2024-01-15 12:00:00.5"), "2024-01-15 13:00:00.5");
  EXPECT_EQ(local("Europe/Berlin", "2024-07-15 12:00:00"), "2024-07-15 14:00:00");
  EXPECT_EQ(local("Asia/Kolkata", "1969-12-31 23:59:59.999"), "1970-01-01 05:29:59.999");
  EXPECT_EQ(utc("America/Los_Angeles", "2024-07-15 05:00:00"), "2024-07-15 12:00:00");
}

TEST(TimeZone, SkippedAndRepeatedTimes) {
  // As java.time: 02:30 does not exist on the first day of summer time and becomes 03:30.
  EXPECT_EQ(utc("Europe/Berlin", "2024-03-31 02:30:00"), "2024-03-31 01:30:00");
  EXPECT_EQ(local("Europe/Berlin", "2024-03-31 01:30:00"), "2024-03-31 03:30:00");
  // On the last day it occurs twice, at 00:30 and 01:30 in UTC.
  EXPECT_EQ(utc("Europe/Berlin", "2024-10-27 02:30:00"), "2024-10-27 00:30:00");
  int64_t twice = *parse_timestamp("2024-10-27 02:30:00");
  EXPECT_EQ(TimeZone::compile("Europe/Berlin")->to_utc(twice, TimeZone::Repeated::last),
            *parse_timestamp("2024-10-27 01:30:00"));
}

TEST(TimeZone, ALocalTimeIsOverWhenItDoesNotComeAgain) {
  auto berlin = TimeZone::compile("Europe/Berlin");
  auto passed = [&](const char* utc) {
    std::string out;
    append_timestamp(out, berlin->passed(*parse_timestamp(utc)));
    return out;
  };
  EXPECT_EQ(passed("2024-10-26 23:59:59"), "2024-10-27 01:59:59");
  EXPECT_EQ(passed("2024-10-27 00:30:00"), "2024-10-27 01:59:59.999");  // 02:30 for the first time
  EXPECT_EQ(passed("2024-10-27 01:30:00"), "2024-10-27 02:30:00");
  EXPECT_EQ(passed("2024-03-31 01:00:00"), "2024-03-31 03:00:00");
  for (const char* local :
       {"2024-10-27 01:59:59.999", "2024-10-27 02:00:00", "2024-10-27 02:59:59.999", "2024-10-27 03:00:00",
        "2024-03-31 01:59:59.999", "2024-03-31 02:30:00", "2024-07-01 00:00:00"}) {
    int64_t t = *parse_timestamp(local), at = berlin->passes_at(t);
    EXPECT_GE(berlin->passed(at), t) << local;
    EXPECT_LT(berlin->passed(at - 1), t) << local;
  }
}

TEST(TimeZone, TakesJavasNames) {
  const char* t = "2024-01-15 12:00:00";
  for (const char* name : {"UTC", "GMT", "UT", "Z", "Etc/UTC", "+00:00", "GMT+0"}) EXPECT_EQ(local(name, t), t) << name;
  for (const char* name : {"+05:30", "+0530", "UTC+05:30", "GMT+5:30", "IST"})
    EXPECT_EQ(local(name, t), "2024-01-15 17:30:00") << name;
  EXPECT_EQ(local("GMT-8", t), "2024-01-15 04:00:00");
  EXPECT_EQ(local("PST", t), "2024-01-15 04:00:00");
  for (const char* name : {"", "Berlin", "europe/berlin", "../../../etc/passwd", "/etc/localtime", "Europe", "+1:2:3",
                           "+25:00", "+", "GMT+", "Etc/../Etc/UTC"})
    EXPECT_EQ(TimeZone::compile(name), nullptr) << name;
}

}  // namespace
}  // namespace weir::processor
