#include "base/text/typed_values.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/text/duration.h"
#include "base/text/time_text.h"
#include "base/util/rng.h"

namespace weir::typed {
namespace {

constexpr int64_t kTypedAtMs = 1'800'000'000'000;

/// From 2002 to 2096.
int64_t any_usual_time(SplitMix64& random) {
  return 1'010'000'000'000 + static_cast<int64_t>(random.below(2'990'000'000'000));
}

TEST(TypedValues, NothingEmptyIsAValue) {
  for (const char* text : {"", " ", "-", "+", "0x", "s", "-m", " ago"}) {
    EXPECT_FALSE(whole_number(text)) << text;
    EXPECT_FALSE(real_number(text)) << text;
    EXPECT_FALSE(duration_ms(text).ok()) << text;
    EXPECT_FALSE(moment_ms(text, kTypedAtMs).ok()) << text;
  }
}

TEST(TypedValues, ANumberComesBackInEveryForm) {
  SplitMix64 random(1);
  for (int round = 0; round < 2000; ++round) {
    const int64_t number = static_cast<int64_t>(random.next()) >> random.below(64);
    for (const std::string& text :
         {fmt::format("{}", number), fmt::format("{:+}", number), fmt::format("{:022}", number),
          fmt::format("{:22}", number), fmt::format("{:#x}", number)}) {
      ASSERT_EQ(whole_number(text), number) << text;
      ASSERT_EQ(real_number(text), static_cast<double>(number)) << text;
      ASSERT_EQ(whole_number<uint64_t>(text).has_value(), number >= 0) << text;
    }
    const double real = static_cast<double>(number) / 1024;
    ASSERT_EQ(real_number(fmt::format("{}", real)), real);
  }
  EXPECT_EQ(whole_number("-9223372036854775808"), INT64_MIN);
  EXPECT_EQ(whole_number<uint64_t>("18446744073709551615"), UINT64_MAX);
  for (const char* text : {"9223372036854775808", "-9223372036854775809", "1.5", "1e3", "1,000", "--1", "+-1", "5k"})
    EXPECT_FALSE(whole_number(text)) << text;
  for (const char* text : {"nan", "inf", "-inf", "1e999", "--1.5", "1,5"}) EXPECT_FALSE(real_number(text)) << text;
}

TEST(TypedValues, ADurationComesBackAndMayNeedItsUnit) {
  SplitMix64 random(2);
  for (int round = 0; round < 2000; ++round) {
    const auto ms = static_cast<int64_t>(random.below(uint64_t{2} << random.below(40)));
    ASSERT_EQ(duration_ms(duration_text(ms), BareDuration::refused).value(), ms);
    ASSERT_EQ(duration_ms(std::to_string(ms)).value(), ms * 1000);
    ASSERT_FALSE(duration_ms(std::to_string(ms), BareDuration::refused).ok());
    for (const char* form : {"{}", "-{}", "{} ago"}) {
      ASSERT_EQ(moment_ms(fmt::format(fmt::runtime(form), duration_text(ms)), kTypedAtMs).value(),
                std::max<int64_t>(kTypedAtMs - ms, 0));
    }
  }
}

TEST(TypedValues, APointInTimeIsReadRightOrRefused) {
  SplitMix64 random(3);
  for (int round = 0; round < 2000; ++round) {
    const int64_t time = any_usual_time(random);
    ASSERT_EQ(moment_ms(std::to_string(time), kTypedAtMs).value(), time);
    ASSERT_EQ(moment_ms(rfc3339(time), kTypedAtMs).value(), time);
    std::string digits = rfc3339(time / 1000 * 1000);
    std::erase_if(digits, [](char c) { return c < '0' || c > '9'; });
    for (const std::string& text :
         {std::to_string(time / 1000), fmt::format("{}.5", time / 1000), fmt::format("{}123", time),
          fmt::format("{}123456", time), std::to_string(-time), digits.substr(0, 8), digits.substr(0, 10),
          digits.substr(0, 12), digits, digits + "123"})
      ASSERT_EQ(moment_ms(text, kTypedAtMs).code(), ErrorCode::invalid_argument) << text;
  }
  for (const int64_t time : {int64_t{0}, int64_t{2000}, int64_t{253'402'300'799'000}, INT64_MAX})
    EXPECT_EQ(moment_ms(std::to_string(time), kTypedAtMs).value(), time);
  EXPECT_THAT(moment_ms("1798728451", 0).error().detail, testing::HasSubstr("give 1798728451000"));
  EXPECT_THAT(moment_ms("20270102", 0).error().detail, testing::HasSubstr("give 2027-01-02"));
}

TEST(TypedValues, NoTextGivesANegativeTime) {
  constexpr std::string_view kLetters = "0011999-+.: xTZsmhdy";
  SplitMix64 random(4);
  for (int round = 0; round < 20'000; ++round) {
    std::string text = random.chance(1, 4) ? "1969-12-" : "";
    for (uint64_t left = random.below(22); left > 0; --left) text += kLetters[random.below(kLetters.size())];
    for (const Result<int64_t>& ms : {moment_ms(text, kTypedAtMs), duration_ms(text)})
      ASSERT_TRUE(ms ? *ms >= 0 : !ms.error().detail.empty()) << text;
  }
}

}  // namespace
}  // namespace weir::typed
