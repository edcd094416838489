#include "base/config/properties.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

#include "base/text/utf8.h"
#include "base/util/rng.h"

namespace weir::config {
namespace {

Values properties_of(std::string_view bytes, Warnings* warnings = nullptr) {
  auto values = parse_properties(bytes, warnings);
  EXPECT_TRUE(values.ok()) << values.error().message();
  return values ? *values : Values{};
}

TEST(Properties, AFileMeansTheSameHoweverItWasSaved) {
  const Values meant{{"a", "x,y"}, {"b", "2"}};
  const std::string windows = "# one\r\n  a: x,\\\r\n   y \r\nb 2\r\n";
  std::string utf16 = "\xFF\xFE";
  for (const char c : windows) utf16 += {c, '\0'};
  for (const std::string& bytes : {windows, "\xEF\xBB\xBF" + windows, utf16, std::string("# one\ra=x,\\\ry\rb=2")}) {
    Warnings warnings;
    EXPECT_EQ(properties_of(bytes, &warnings), meant);
    EXPECT_TRUE(warnings.empty());
  }
  EXPECT_EQ(properties_of("# not continued \\\nb=2"), (Values{{"b", "2"}}));
}

TEST(Properties, UnicodeEscapes) {
  EXPECT_EQ(properties_of(R"(r\u0061ck=z\u00FCrich \ud83d\ude00 \\u00fc)").at("rack"), "zürich 😀 \\u00fc");
  for (const std::string bad : {"users", "u00f", "ud83d", "ude00", "u+0fc", "u0000"}) {
    Warnings warnings;
    EXPECT_EQ(properties_of("\na=\\" + bad, &warnings).at("a"), bad);
    ASSERT_EQ(warnings.size(), 1u) << bad;
    EXPECT_TRUE(warnings[0].starts_with("line 2 ")) << warnings[0];
  }
  EXPECT_EQ(parse_undecoded_properties("a=\\u00fc\xFC")->at("a"), "u00fc\xFC");
}

TEST(Properties, TextThatIsNotUtf8IsNamedWithItsLine) {
  Warnings warnings;
  EXPECT_EQ(properties_of("a=1\n# f\xFCr\nrack=K\xF6ln\n", &warnings), (Values{{"a", "1"}, {"rack", "Köln"}}));
  ASSERT_EQ(warnings.size(), 2u);
  EXPECT_TRUE(warnings[0].starts_with("line 2 is not UTF-8"));
  EXPECT_TRUE(warnings[1].starts_with("line 3 is not UTF-8"));
  for (const std::string& bytes : {std::string("a=1\n\xA0key=1"), std::string("a=1\nb=") + '\0'}) {
    const auto refused = parse_properties(bytes);
    ASSERT_EQ(refused.code(), ErrorCode::invalid_config);
    EXPECT_TRUE(refused.error().detail.starts_with("line 2 is not UTF-8"));
  }
}

TEST(Properties, EscapedTextComesBackAndAnyBytesGiveUtf8) {
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    std::string meant, escaped, noise;
    for (int i = 0; i < 8; ++i) {
      const auto character = static_cast<uint32_t>(0x21 + random.below(random.below(2) ? 0x60 : 0xD000));
      append_utf8(meant, character);
      escaped += fmt::format("\\u{:04x}{}", character, random.below(4) ? "" : "\\\n  ");
      for (int k = 0; k < 3; ++k) noise += "\\\\uud80f=# \n\r\xC3\xBC"[random.below(15)];
    }
    EXPECT_EQ(properties_of(escaped + "=" + escaped), (Values{{meant, meant}})) << escaped;
    const auto values = parse_properties(noise);
    for (const auto& [key, value] : values ? *values : Values{})
      EXPECT_EQ(find_invalid_utf8(key + " " + value), std::string::npos) << noise;
  }
}

}  // namespace
}  // namespace weir::config
