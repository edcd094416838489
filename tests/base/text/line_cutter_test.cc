#include "base/text/line_cutter.h"

#include <gtest/gtest.h>

#include "base/text/saved_text.h"
#include "base/util/rng.h"

namespace weir {
namespace {

std::string utf16_bytes(std::u16string_view text, bool is_little_endian) {
  std::string out;
  for (const char16_t unit : text) {
    out += static_cast<char>(is_little_endian ? unit : unit >> 8);
    out += static_cast<char>(is_little_endian ? unit >> 8 : unit);
  }
  return out;
}

TEST(LineCutter, GivesTheCleanLinesInAnyPiecesAndAfterAnyRestart) {
  // The bytes of U+0A0D look like line ends.
  const std::pair<const char*, const char16_t*> words[] = {
      {"a", u"a"}, {"ö", u"ö"}, {"\u0A0D", u"\u0A0D"}, {"😀", u"😀"}};
  const std::pair<const char*, const char16_t*> ends[] = {{"\n", u"\n"}, {"\r\n", u"\r\n"}, {"\r", u"\r"}};
  for (uint64_t seed = 0; seed < 500; ++seed) {
    SplitMix64 random(seed);
    const bool has_mark = random.chance(1, 2);
    std::string clean = "x", narrow = has_mark ? "\uFEFFx" : "x";
    std::u16string wide = u"\uFEFFx";
    const auto& end = ends[random.below(3)];
    for (uint64_t n = random.below(40); n > 0; --n) {
      const bool ends_line = random.chance(1, 3);
      const auto& part = ends_line ? end : words[random.below(4)];
      clean += ends_line ? "\n" : part.first;
      narrow += part.first;
      wide += part.second;
    }
    if (clean.back() != '\n') clean += '\n';
    const std::string input = seed % 3 == 0 ? narrow : utf16_bytes(wide, seed % 3 == 1);
    LineCutter cutter;
    Lines lines;
    for (size_t at = 0; at < input.size();) {
      const std::string piece = input.substr(at, 1 + random.below(9));
      cutter.feed(piece, lines);
      at += piece.size();
      if (!random.chance(1, 4)) continue;
      at = static_cast<size_t>(cutter.offset());
      ASSERT_EQ(cutter.tail(), input.substr(0, at)) << "seed " << seed;
      cutter = LineCutter(input, cutter.offset(), cutter.tail());
    }
    cutter.finish(lines);
    ASSERT_EQ(lines.text, clean) << "seed " << seed;
    ASSERT_EQ(cutter.offset(), std::ssize(input)) << "seed " << seed;
  }
}

TEST(LineCutter, SkipsOnlyTheLinesAboveTheLimit) {
  const std::string longest(kLineBytesMax, 'y');
  const std::string input = "a\n" + std::string(kLineBytesMax + 1, 'x') + "\r\n" + longest + "\n" + longest + longest +
                            "\nK\xF6ln\n";
  for (const size_t piece : {size_t{70'000}, input.size()}) {
    LineCutter cutter;
    Lines lines;
    for (size_t at = 0; at < input.size(); at += piece) {
      cutter.feed(std::string_view(input).substr(at, piece), lines);
      const auto offset = static_cast<size_t>(cutter.offset());
      ASSERT_TRUE(std::string_view(input).substr(0, offset).ends_with(cutter.tail()));
      ASSERT_EQ(cutter.tail().size(), std::min(offset, kTailBytes));
    }
    EXPECT_TRUE(lines.text == "a\n" + longest + "\nK\xF6ln\n");
    ASSERT_EQ(lines.too_long.size(), 2U);
    EXPECT_EQ(lines.too_long[0].offset, 2);
    EXPECT_EQ(lines.too_long[1].bytes, 2 * std::ssize(longest));
    EXPECT_EQ(cutter.offset(), std::ssize(input));
  }
}

TEST(LineCutter, GivesHalfLinesWithoutKeepingThem) {
  for (const bool is_little_endian : {true, false}) {
    const std::string bytes = utf16_bytes(u"\uFEFFab😀😀\r\nö😀\rcdef", is_little_endian);
    for (size_t step = 1; step <= bytes.size(); ++step) {
      LineCutter cutter(SIZE_MAX);
      Lines lines;
      for (size_t at = 0; at < bytes.size(); at += step) {
        cutter.feed(std::string_view(bytes).substr(at, step), lines);
        cutter.give_half_line(lines);
        EXPECT_LT(static_cast<int64_t>(std::min(at + step, bytes.size())) - cutter.offset(), 4);
      }
      cutter.finish(lines);
      EXPECT_EQ(lines.text, "ab😀😀\nö😀\ncdef") << step;
    }
  }
}

TEST(LineCutter, AMarkAloneIsNoLine) {
  for (const std::string_view mark : {"\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"}) {
    LineCutter cutter;
    Lines lines;
    cutter.feed(mark, lines);
    cutter.finish(lines);
    EXPECT_EQ(lines.text, "");
    EXPECT_EQ(clean_text(mark), "");
  }
  EXPECT_EQ(clean_text("a\n\xEF\xBB\xBF"), "a\n");
}

TEST(LineCutter, AShortFirstLineDoesNotWait) {
  LineCutter cutter;
  Lines lines;
  cutter.feed("1\n", lines);
  EXPECT_EQ(lines.text, "1\n");
}

TEST(LineCutter, LinesThatEndWithCrDoNotWait) {
  LineCutter cutter;
  Lines lines;
  cutter.feed("a\r\nb\r", lines);
  EXPECT_EQ(lines.text, "a\nb\n");
  EXPECT_FALSE(cutter.has_cut_at_cr());
  cutter.feed("c\rd", lines);
  EXPECT_EQ(lines.text, "a\nb\nc\n");
  EXPECT_TRUE(cutter.has_cut_at_cr());
}

TEST(LineCutter, ALongLineIsNotSearchedAgainForEachPiece) {
  LineCutter cutter(SIZE_MAX);
  Lines lines;
  for (int piece = 0; piece < 1 << 18; ++piece) cutter.feed("12345678", lines);
  cutter.finish(lines);
  EXPECT_EQ(lines.text.size(), (2U << 20) + 1);
}

TEST(LineCutter, TellsTextFromOtherBytes) {
  EXPECT_TRUE(looks_binary(utf16_bytes(u"one\r\n", true))) << "it has no mark";
  EXPECT_FALSE(looks_binary("\x1B[31mK\xF6ln\x1B[0m\tok\r\n"));
  EXPECT_FALSE(looks_binary("a\x01z\n"));
  EXPECT_FALSE(looks_binary({"one\0\n", 5}));
  EXPECT_FALSE(looks_binary(utf16_bytes(u"\uFEFFone\r\n", true)));
  EXPECT_TRUE(
      looks_binary({"\x7F"
                    "ELF\x02\x01\x01\0\0",
                    9}));
  EXPECT_TRUE(looks_binary("\x28\xB5\x2F\xFD\x04\x58\x21"));
}

}  // namespace
}  // namespace weir
