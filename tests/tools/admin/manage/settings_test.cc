#include "tools/admin/manage/settings.h"
#include "base/util/clock.h"

#include <gtest/gtest.h>

#include <random>

#include "base/config/config.h"
#include "base/text/json_fields.h"
#include "tools/admin/manage/quantities.h"

namespace weir::manage {
namespace {

std::string plain_value(const std::string& name, const std::string& value) {
  auto plain = plain_settings({{name, value}});
  return plain ? (*plain)[name] : std::string(error_name(plain.code()));
}

TEST(SettingUnits, TimesAndSizesBecomePlainNumbers) {
  EXPECT_EQ(plain_value("retention.ms", "5m"), "300000");
  EXPECT_EQ(plain_value("segment.ms", "1h 30m"), "5400000");
  EXPECT_EQ(plain_value("log.retention.hours", "7d"), "168");
  EXPECT_EQ(plain_value("leader.imbalance.check.interval.seconds", "5m"), "300");
  EXPECT_EQ(plain_value("retention.ms", "forever"), "-1");
  EXPECT_EQ(plain_value("max.compaction.lag.ms", "unlimited"), "9223372036854775807");
  EXPECT_EQ(plain_value("retention.bytes", "1GiB"), "1073741824");
  EXPECT_EQ(plain_value("segment.bytes", "1.5 GB"), "1500000000");
  EXPECT_EQ(plain_value("leader.replication.throttled.rate", "10M"), "10485760");
}

TEST(SettingUnits, NumbersAndOtherSettingsAreLeftAlone) {
  for (const char* value : {"90", "-1", " +07", ""}) EXPECT_EQ(plain_value("retention.ms", value), value);
  EXPECT_EQ(plain_value("share.auto.offset.reset", "by_duration:PT5M"), "by_duration:PT5M");
  EXPECT_EQ(plain_value("log.cleaner.io.max.bytes.per.second", "1.0E7d"), "1.0E7d");
}

TEST(SettingUnits, WhatIsAmbiguousOrTooLargeIsRefused) {
  for (const char* bad : {"1M", "1.5h", "-5m", "5x", "1GiB", "soon", "999999999999d"})
    EXPECT_EQ(plain_value("retention.ms", bad), "invalid_config") << bad;
  for (const char* bad : {"7d", "-1GiB", "GiB", "nanb", "infb", "9999999999TiB", "1Gbit"})
    EXPECT_EQ(plain_value("retention.bytes", bad), "invalid_config") << bad;
  EXPECT_EQ(plain_value("log.retention.hours", "90m"), "invalid_config");
}

TEST(SettingUnits, WhatIsShownCanBeTypedIn) {
  EXPECT_EQ(shown_value("retention.ms", "604800000"), "7d");
  EXPECT_EQ(shown_value("max.message.bytes", "1048588"), "1048588");
  std::mt19937_64 random(1);
  for (const char* name : {"retention.ms", "flush.ms", "log.retention.hours", "retention.bytes", "segment.bytes"}) {
    for (int round = 0; round < 2000; ++round) {
      const uint64_t bits = random() >> (1 + random() % 63);
      const uint64_t step = round % 2 == 0 ? 1024 : 60'000;
      const int64_t number = round < 2 ? (round == 0 ? -1 : INT64_MAX) : static_cast<int64_t>(bits / step * step);
      const std::string value = std::to_string(number);
      ASSERT_EQ(plain_value(name, *shown_value(name, value)), value) << name;
    }
  }
}

TEST(SettingUnits, ANodeTakesThemToo) {
  config::Warnings warnings;
  const auto node = config::make_broker_config({{"log.retention.ms", "2h"}, {"log.segment.bytes", "64MiB"}}, warnings);
  ASSERT_TRUE(node);
  EXPECT_EQ(node->log_retention_ms, 7'200'000);
  EXPECT_EQ(node->set.at("log.segment.bytes"), "67108864");
}

TEST(SettingsDiff, HasOnlyWhatChanges) {
  const auto own = [](const char* name, const char* value, const char* inherited) {
    return Setting{name, value, false, false, false, true, "topic", "", inherited};
  };
  const std::vector<Setting> now = {own("retention.ms", "1000", "5000"), own("segment.ms", "7", "9"),
                                    Setting{"retention.bytes", "-1", true}, Setting{"flush.ms", "3", true}};
  const auto diff = diff_settings(now,
                                  {{{"segment.ms", "7"}, {"retention.bytes", "10"}}, {"retention.ms", "flush.ms"}});
  ASSERT_EQ(diff.size(), 2u);
  EXPECT_EQ(diff[0].name, "retention.bytes");
  EXPECT_TRUE(diff[0].was_default && diff[0].removes_records());
  EXPECT_EQ(diff[1].to, "5000");
  EXPECT_TRUE(diff[1].is_default && !diff[1].removes_records());
  EXPECT_TRUE((SettingChange{"cleanup.policy", "compact", "compact,delete"}.removes_records()));
  EXPECT_FALSE((SettingChange{"cleanup.policy", "compact,delete", "compact"}.removes_records()));
  EXPECT_FALSE((SettingChange{"retention.ms", "1000", "-1"}.removes_records()));
}

TEST(SettingsEdit, NoValueOfARequestIsDropped) {
  const auto parse = [](const char* json) { return JsonFields::parse<SettingsEdit>(json, JsonFields::Check::names); };
  EXPECT_EQ(parse(R"({"set":{"a":60000,"b":true,"c":"7d"}})")->set,
            (SettingValues{{"a", "60000"}, {"b", "true"}, {"c", "7d"}}));
  EXPECT_FALSE(parse(R"({"set":{"a":null}})"));
  EXPECT_FALSE(parse(R"({"unset":["a",1]})"));
}

TEST(TimesAgo, CountBackFromNow) {
  for (const char* text : {"5m", "-5m", "5m ago"}) {
    const int64_t before = wall_clock_ms();
    const int64_t time = *parse_time_ms(text);
    EXPECT_GE(time, before - 300'000) << text;
    EXPECT_LE(time, wall_clock_ms() - 300'000) << text;
  }
}

}  // namespace
}  // namespace weir::manage
