#include "processor/sinks/files/text_records.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/util/rng.h"
#include "tests/base/text/damaged.h"

namespace weir::processor {
namespace {

using CutRecords = std::vector<std::string>;

/// "LINE:RECORD"
CutRecords cut_records(const Format& format, std::string_view text, size_t piece = SIZE_MAX, size_t columns = 2,
                       CountingRules rules = CountingRules::current) {
  TextRecords records(
      format,
      [&](std::string& out) {
        const std::string_view next = text.substr(0, piece);
        out += next;
        text.remove_prefix(next.size());
        return !next.empty();
      },
      columns, rules);
  CutRecords out;
  while (const auto record = *records.next())
    out.push_back(std::to_string(records.line()) + ":" + std::string(*record));
  return out;
}

TEST(TextRecords, CsvEndsAtLineBreaksOutsideQuotes) {
  EXPECT_EQ(cut_records(CsvFormat{}, "\xEF\xBB\xBFx,\"\"\"\r\ny\"\r\n5\" disk\r\r\"open\nlast"),
            (CutRecords{"1:x,\"\"\"\r\ny\"", "3:5\" disk", "4:", "5:\"open", "6:last"}));
  EXPECT_EQ(cut_records(CsvFormat{.escape = '\\', .allow_comments = true}, "#,\"\n\"\\\"\n\"\n"),
            (CutRecords{"1:#,\"", "2:\"\\\"\n\""}));
}

TEST(TextRecords, AStrayQuoteEndsWithItsLine) {
  const std::string text = "1,\"Big Joe\n2,b\n3,\"Smith, Anna\"\n";
  EXPECT_EQ(cut_records(CsvFormat{}, text), (CutRecords{"1:1,\"Big Joe", "2:2,b", "3:3,\"Smith, Anna\""}));
  EXPECT_EQ(cut_records(CsvFormat{}, text, SIZE_MAX, 2, CountingRules::v0_3).size(), 1U);
  EXPECT_EQ(cut_records(CsvFormat{}, "1,\"a,x\n2,b,5\"\n", SIZE_MAX, 3), (CutRecords{"1:1,\"a,x", "2:2,b,5\""}));
  EXPECT_EQ(cut_records(CsvFormat{}, "\"a\nb\",\"c\n2,\"d\""), (CutRecords{"1:\"a\nb\",\"c", "3:2,\"d\""}));
}

TEST(TextRecords, AShortRecordKeepsItsLines) {
  for (const std::string text : {"1,\"Dear Bob,\nfirst, second, third\"", "a,\"Dear Bob\nfirst, second, third\""})
    EXPECT_EQ(cut_records(CsvFormat{}, text, SIZE_MAX, 3), CutRecords{"1:" + text});
}

/// A cell that is quoted properly, or needs no quotes. It has a letter before any other character.
std::string random_csv_cell(SplitMix64& random) {
  if (random.chance(1, 2)) return {"abc", random.below(4)};
  const std::vector<std::string> parts{"a", ",", "\n", "\r\n", "\"\"", " ", "\n1,2,3\n"};
  std::string cell = "\"x";
  for (uint64_t left = random.below(5); left > 0; --left) cell += parts[random.below(parts.size())];
  return cell + '"';
}

TEST(TextRecords, EachRowOfCsvSurvivesItsBrokenNeighbours) {
  const std::vector<std::string> broken{"1,\"open,c", "\"open", "1,2,\"a\"\"", "1,\"a\"b,c", "1,5\" disk", "1,2,3,4"};
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    SplitMix64 random(seed);
    const char* line_break = random.chance(1, 2) ? "\n" : "\r\n";
    std::string text;
    CutRecords expected;
    for (uint64_t left = 1 + random.below(10); left > 0; --left) {
      std::string record = broken[random.below(broken.size())];
      if (random.chance(3, 4)) {
        record = std::to_string(left);
        for (int cell = 0; cell < 2; ++cell) record += "," + random_csv_cell(random);
      }
      expected.push_back(std::to_string(1 + std::ranges::count(text, '\n')) + ":" + record);
      text += record + (left > 1 || random.chance(1, 2) ? line_break : "");
    }
    ASSERT_EQ(cut_records(CsvFormat{}, text, 1 + random.below(40), 3), expected) << "seed " << seed;
  }
}

TEST(TextRecords, BrokenJsonTakesNoOtherLineWithIt) {
  EXPECT_EQ(cut_records(JsonFormat{}, "[{\n\"a\":\"}\\\"\"},null,{}]\n{\"a\":\n{}\n{\"b\n{}{}"),
            (CutRecords{"1:{\n\"a\":\"}\\\"\"}", "2:null", "2:{}", "3:{\"a\":", "4:{}", "5:{\"b", "6:{}", "6:{}"}));
}

TEST(TextRecords, DoNotDependOnThePieces) {
  const std::vector<std::string> parts{"\"", ",", "\n", "\r", "\\", "{", "}",
                                       "[",  "]", ":",  " ",  "a",  "#", "\xEF\xBB\xBF"};
  const Format formats[] = {JsonFormat{}, CsvFormat{},
                            CsvFormat{.escape = '\\', .allow_comments = true, .trim_spaces = true}};
  SplitMix64 random(1);
  for (int n = 0; n < 3000; ++n) {
    std::string text;
    for (uint64_t left = random.below(30); left > 0; --left) text += parts[random.below(parts.size())];
    ASSERT_EQ(cut_records(formats[n % 3], text, 1 + random.below(4)), cut_records(formats[n % 3], text)) << text;
  }
}

TEST(TextRecords, ALineHasALimit) {
  const Format format = JsonFormat{};
  TextRecords endless(format, [](std::string& out) {
    out.append(TextRecords::kBytesMax + 1, 'x');
    return true;
  });
  EXPECT_EQ(endless.next().code(), ErrorCode::message_too_large);
}

TEST(TextRecords, ALongRecordIsNotSearchedAgainForEachPiece) {
  const std::string record = "{\"a\":\"" + std::string(2 << 20, 'x') + "\"}";
  for (const Format& format : {Format(JsonFormat{}), Format(CsvFormat{})})
    EXPECT_TRUE(cut_records(format, record + "\n{}", 8) == (CutRecords{"1:" + record, "2:{}"}));
}

TEST(TextRecords, RecordsThatAllLackTheirEndAreRefused) {
  const Format format = CsvFormat{};
  std::string text = copies_of("a\",\"b\n", 200'000);  // each line closes a quote and opens one
  TextRecords records(format, [&](std::string& out) {
    out += text;
    return !std::exchange(text, "").empty();
  });
  auto record = records.next();
  while (record && *record) record = records.next();
  EXPECT_EQ(record.code(), ErrorCode::invalid_record);
  EXPECT_LT(records.line(), 100);
}

}  // namespace
}  // namespace weir::processor
