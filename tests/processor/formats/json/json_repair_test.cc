#include "processor/formats/json/json_repair.h"

#include <gtest/gtest.h>

#include <random>

#include "processor/formats/json/json_reader.h"

namespace weir::processor {
namespace {

TEST(JsonRepair, MendsValuesAndNames) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"{\"n\xE4me\":\"caf\xE9\"}", "{\"n\uFFFDme\":\"caf\uFFFD\"}"},
      {R"({"a":"\x22caf\xC3\xA9\x5C"})", "{\"a\":\"\\u0022caf\u00E9\\u005c\"}"},
      {R"({"a":"C:\users\x\'"})", R"({"a":"C:\\users\\x\\'"})"},
      {"{\"a\":\"\x1B[0m\"}", R"({"a":"\u001b[0m"})"},
      {R"({"a":NaN,"b":[-Infinity, 007,{"c":0x1F}]})", R"({"a":"NaN","b":["-Infinity", "007",{"c":"0x1F"}]})"},
      {R"({"a":,"b":-,"c":502, 200, "d":})", R"({"a":null,"b":"-","c":"502, 200", "d":null})"}};
  for (const auto& [dirty, clean] : cases) EXPECT_EQ(repaired_json(dirty), clean);
}

TEST(JsonRepair, KeepsJsonAndWhatFollowsIt) {
  for (const char* text :
       {R"({"a":[],"b":[1, 2],"c":{},"d":"\"\\\u00e9:,","e":-1.5e3,"f":null})", R"( [{"a":true}] NaN)", "", "text: 1"})
    EXPECT_EQ(repaired_json(text), text);
}

TEST(JsonRepair, ABrokenStructureStaysBroken) {
  for (const char* text :
       {R"({"a":12)", R"({"a":"x)", R"({"a":"x\)", R"({"a":)", R"({"a":12{"a":1})", "{a:1}", R"({"a":1 "b":2})", "{,}"})
    EXPECT_FALSE(JsonReader(repaired_json(text)).skip_value()) << text;
}

TEST(JsonRepair, WhatItHasMendedNeedsNoMoreRepair) {
  constexpr std::string_view kSigns = "{}[]:,,\"\"\\xu1N- \xE9\x01";
  std::mt19937 random(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string text = R"({"a":)";
    for (size_t n = random() % 10; n > 0; --n) text += kSigns[random() % kSigns.size()];
    const std::string once = repaired_json(text + "}");
    if (!JsonReader(once).skip_value()) continue;
    ASSERT_EQ(repaired_json(once), once) << text;
  }
}

}  // namespace
}  // namespace weir::processor
