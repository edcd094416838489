#include "tools/cli/records/input_decoder.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir::cli {
namespace {

std::string decoded_input(std::string_view bytes, size_t piece = 100) {
  InputDecoder decoder;
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += piece) decoder.feed(bytes.substr(at, piece), out);
  decoder.feed({}, out);
  return out;
}

TEST(InputDecoder, AZeroByteAloneDoesNotMeanUtf16) {
  const std::string binary("\x08\0\x10\x01\n", 5);
  EXPECT_EQ(decoded_input(binary), binary);
  EXPECT_EQ(decoded_input({"a\0\r\0\n\0", 6}), "a\n");
  EXPECT_EQ(decoded_input({"\xFE\xFF\0x\0\n", 6}, 1), "x\n");
}

TEST(InputDecoder, ALongFirstLineIsNotSearchedAgainForEachPiece) {
  const std::string line = std::string(2 << 20, 'x') + "\n";
  EXPECT_TRUE(decoded_input(line, 8) == line);
}

TEST(InputDecoder, LinesThatEndWithCrDoNotWait) {
  InputDecoder decoder;
  std::string out;
  decoder.feed("a\rb\rc", out);
  EXPECT_EQ(out, "a\nb\n");
  EXPECT_TRUE(decoder.split_at_cr());
}

TEST(InputDecoder, TextIsCleanedAndOtherLinesStayInPiecesOfAnySize) {
  const std::pair<const char*, const char*> lines[] = {{"Köln\r\n", "Köln\n"},
                                                       {"\n", "\n"},
                                                       {"\xEF\xBB\xBFx\n", "x\n"},
                                                       {"K\xF6\rln\r\n", "K\xF6\rln\r\n"},
                                                       {"a\rb\n", "a\nb\n"}};
  SplitMix64 random(1);
  for (int round = 0; round < 300; ++round) {
    std::string input, expected;
    for (uint64_t n = random.below(6); n > 0; --n) {
      const auto& [given, written] = lines[random.below(std::size(lines))];
      input += given;
      expected += written;
    }
    ASSERT_EQ(decoded_input(input, 1 + random.below(9)), expected);
  }
}

}  // namespace
}  // namespace weir::cli
