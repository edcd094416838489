#include "base/text/saved_text.h"

#include <fstream>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/utf8.h"

namespace weir {
namespace {

std::string as_utf8(std::u32string_view text) {
  std::string out;
  for (const char32_t c : text) append_utf8(out, c);
  return out;
}

std::string as_utf16(std::u32string_view text, bool little) {
  std::string out;
  const auto add = [&](uint32_t unit) {
    out += static_cast<char>(little ? unit : unit >> 8);
    out += static_cast<char>(little ? unit >> 8 : unit);
  };
  for (const char32_t c : text) {
    if (c > 0xFFFF) add(0xD800 | (c - 0x10000) >> 10);
    add(c > 0xFFFF ? 0xDC00 | (c & 0x3FF) : c);
  }
  return out;
}

TEST(SavedText, EveryEncodingAndLineEndGivesTheCleanText) {
  constexpr std::u32string_view kLetters = U"a ö\u0D0A\uFEFE😀\n\n";
  constexpr std::array<std::u32string_view, 3> kEnds = {U"\n", U"\r\n", U"\r"};
  for (uint32_t seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::u32string clean = U"x", saved = seed % 2 == 0 || seed / 6 % 3 != 0 ? U"\uFEFFx" : U"x";
    for (auto n = random() % 12; n > 0; --n) {
      clean += kLetters[random() % kLetters.size()];
      saved += clean.back() == U'\n' ? kEnds.at(seed / 2 % 3) : std::u32string_view(&clean.back(), 1);
    }
    const std::string bytes = seed / 6 % 3 == 0 ? as_utf8(saved) : as_utf16(saved, seed / 6 % 3 == 1);
    ASSERT_EQ(clean_text(bytes), as_utf8(clean)) << "seed " << seed;
  }
}

TEST(SavedText, FilesJoinedByCatLoseEachMark) { EXPECT_EQ(clean_text("\xEF\xBB\xBFx\r\n\xEF\xBB\xBFy"), "x\ny"); }

TEST(SavedText, WhatIsNoUtf8IsNamedWithItsLine) {
  const auto problem = [](std::string_view bytes) { return check_utf8(clean_text(bytes)).error().detail; };
  EXPECT_THAT(problem("a\rb\r\nK\xF6ln"), testing::StartsWith("line 3 is not UTF-8 text (byte 0xF6)"));
  EXPECT_THAT(problem(as_utf16(U"\uFEFFa\nb", true) + "\x01\xD8"), testing::StartsWith("line 2 is not UTF-8"));
  EXPECT_THAT(problem(as_utf16(U"\uFEFFa", true) + "b"), testing::StartsWith("line 1 is not UTF-8"));
  EXPECT_THAT(problem({"\xFF\xFE\0\0a\0\0\0", 8}), testing::StartsWith("line 1 is not UTF-8"));  // UTF-32
  EXPECT_THAT(problem(as_utf16(U"ab", true)), testing::StartsWith("line 1 is not UTF-8")) << "it has no mark";
}

TEST(SavedText, AFileIsReadUpToItsLimit) {
  const std::string path = testing::TempDir() + "saved_text_" + std::to_string(::getpid());
  std::ofstream(path) << std::string(1023, 'a') << '\r';
  EXPECT_EQ(*read_saved_text(path, 1024), std::string(1023, 'a') + "\n");
  std::ofstream(path, std::ios::app) << 'b';
  EXPECT_THAT(read_saved_text(path, 1024).error().detail, testing::HasSubstr("larger than the limit of 1 KiB"));
  ::unlink(path.c_str());
  EXPECT_EQ(read_saved_text(path, 1024).error().detail, path + " cannot be read: No such file or directory");
  EXPECT_EQ(read_saved_text("/", 1024).error().detail, "/ cannot be read: Is a directory");
}

}  // namespace
}  // namespace weir
