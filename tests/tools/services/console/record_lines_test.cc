#include "tools/services/console/record_lines.h"

#include <gmock/gmock.h>

#include "base/wire/compress.h"
#include "tests/base/text/damaged.h"

namespace weir::console {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

service::Request lines_request(const std::string& body, const char* type = "text/plain", const char* encoding = "") {
  return {"POST", "/v1/topics/t/records", "", body, type, encoding};
}

/// The number of a refused line stands in its place.
Result<std::vector<std::string>> values_of_lines(const std::string& body, const char* encoding = "") {
  const service::Request request = lines_request(body, "text/plain", encoding);
  TRY_ASSIGN(const service::PlainBody plain, plain_lines(request));
  std::vector<std::string> out;
  TRY(each_line(plain.text, [&](size_t number, const Result<std::string_view>& line) {
    out.push_back(line ? std::string(*line) : std::to_string(number));
    return Status();
  }));
  return out;
}

std::string gzipped_lines(const std::string& text) {
  return std::string(as_string(wire::compress(wire::Compression::gzip, as_bytes(text))->bytes()));
}

TEST(RecordLines, AListOfRecordsKeepsItsMeaningUnderEveryTypeThatTookIt) {
  const std::string list = R"({"records":[{"value":"a"}]})";
  EXPECT_FALSE(has_lines(lines_request(list, "application/json")));
  EXPECT_FALSE(has_lines(lines_request(list, "application/jsonl")));
  EXPECT_FALSE(has_lines(lines_request("{}\n{}\n", "application/json")));
  EXPECT_TRUE(has_lines(lines_request("{}\n{}\n", "application/jsonl")));
  EXPECT_TRUE(has_lines(lines_request(list, "application/x-ndjson")));
  EXPECT_TRUE(has_lines(lines_request(list, "text/plain; charset=utf-8")));
}

TEST(RecordLines, LinesSurviveAnyLineEndsBlankLinesAndCompression) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SplitMix64 rng(seed);
    constexpr const char* kPieces[] = {" ", "\t", "é", "\xE9", "\"", "{}", "\x1B"};
    constexpr const char* kEnds[] = {"\n", "\r\n", "\n\n", "\r\n \t\r\n"};
    std::string body = rng.chance(1, 2) ? "\xEF\xBB\xBF" : "";
    std::vector<std::string> lines(rng.below(6));
    for (std::string& line : lines) {
      line = std::string(rng.below(2), '\t') + "x";
      for (uint64_t n = rng.below(5); n > 0; --n) line += kPieces[rng.below(std::size(kPieces))];
      body += line;
      if (&line != &lines.back() || rng.chance(1, 2)) body += kEnds[rng.below(std::size(kEnds))];
    }
    EXPECT_EQ(*values_of_lines(body), lines) << "seed " << seed;
    EXPECT_EQ(*values_of_lines(gzipped_lines(body), "gzip"), lines) << "seed " << seed;
  }
}

TEST(RecordLines, Utf16IsDecoded) {
  EXPECT_THAT(*values_of_lines(std::string("\xFF\xFEx\0\r\0\n\0y\0", 10)), ElementsAre("x", "y"));
}

TEST(RecordLines, ALongLineCostsOnlyItself) {
  const std::string longest(kBodyLineBytesMax, 'x');
  EXPECT_THAT(*values_of_lines("a\n\n" + longest + "x\r\n" + longest + "\nb\n" + longest + longest),
              ElementsAre("a", "3", testing::SizeIs(kBodyLineBytesMax), "b", "6"));
}

TEST(RecordLines, LinesAreWholeAcrossPieces) {
  const auto lines = values_of_lines(copies_of("line é\r\n", 50'000));
  EXPECT_EQ(std::ranges::count(*lines, "line é"), 50'000);
  EXPECT_EQ(lines->size(), 50'000U);
}

TEST(RecordLines, ARefusalNamesItsCause) {
  const auto refusal = [](const std::string& body, const char* encoding = "") {
    const auto values = values_of_lines(body, encoding);
    return values ? "" : values.error().detail;
  };
  EXPECT_THAT(refusal(copies_of("a\n", kBodyLinesMax + 1)), HasSubstr("more than 100,000 lines"));
  EXPECT_THAT(refusal(gzipped_lines("a\n")), HasSubstr("Content-Encoding: gzip"));
  EXPECT_THAT(refusal("a line\n", "gzip"), HasSubstr("not valid gzip"));
  EXPECT_THAT(refusal(gzipped_lines(std::string(9 << 20, '\n')), "gzip"), HasSubstr("after decompression"));
}

}  // namespace
}  // namespace weir::console
