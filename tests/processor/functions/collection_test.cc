#include <gtest/gtest.h>

#include "tests/processor/functions/constant.h"

namespace weir::processor {
namespace {

TEST(Collections, NullsAndMissingElements) {
  const ConstantCase kCases[] = {
      {"ARRAY_CONTAINS(ARRAY[1, NULL], CAST(NULL AS INT))", "TRUE"},
      {"ARRAY_CONTAINS(ARRAY[1, 2], 3)", "FALSE"},
      {"ARRAY_POSITION(ARRAY[1, 2], 5)", "0"},
      {"ARRAY_JOIN(ARRAY['a', CAST(NULL AS STRING), 'b'], '-')", "a-b"},
      {"ARRAY_JOIN(ARRAY['a', CAST(NULL AS STRING)], '-', '?')", "a-?"},
      {"ARRAY['it''s \"x\"'][1]", "it's \"x\""},
      {"ARRAY[DATE '2024-02-29', NULL][1]", "2024-02-29"},
      {"ARRAY[1.5, 2][2]", "2.0"},
      {"CARDINALITY(SPLIT('a,,b', ','))", "3"},
      {"SPLIT('añb', '')[2]", "ñ"},
      {"CARDINALITY(MAP['a', 1, 'b', NULL])", "2"},
      {"ARRAY_APPEND(ARRAY[1], NULL)[2]", "NULL"},
      {"CARDINALITY(ARRAY_REMOVE(ARRAY[1, NULL], NULL))", "1"},
      {"ARRAY_SORT(ARRAY[2, NULL, 10], FALSE)[1]", "10"},
      {"ARRAY_SORT(ARRAY['b', 'a', NULL])[2]", "a"},
      {"ARRAY_SORT(ARRAY['b', 'a', NULL], TRUE, FALSE)[1]", "a"},
      {"ARRAY_MAX(ARRAY[CAST(NULL AS INT)])", "NULL"},
      {"ARRAY_MIN(ARRAY[DATE '2024-02-29', NULL])", "2024-02-29"},
      {"CARDINALITY(ARRAY_SLICE(ARRAY[1, 2, 3], 3, 2))", "0"},
      {"CARDINALITY(ARRAY_SLICE(ARRAY[1, 2, 3], 4))", "0"},
      {"ARRAY_SLICE(ARRAY[1, 2, 3], -2)[1]", "2"},
      {"CARDINALITY(MAP_FROM_ARRAYS(ARRAY['a', 'a'], ARRAY[1, 2]))", "1"},
      {"MAP_FROM_ARRAYS(ARRAY['a'], ARRAY[1, 2])['a']", "error: MAP_FROM_ARRAYS needs a key for each value"},
      {"STR_TO_MAP('a:1;b', ';', ':')['a']", "1"},
      {"STR_TO_MAP('a:1;b', ';', ':')['b']", "NULL"},
      {"CARDINALITY(REGEXP_EXTRACT_ALL('a1', 'x(y)'))", "0"},
      {"ELEMENT(ARRAY[1, 2])", "error: ELEMENT needs an ARRAY with one element, found 2"},
  };
  for (const ConstantCase& c : kCases) EXPECT_EQ(constant(c.expression), c.value) << c.expression;
}

TEST(Collections, ErrorsNameTheTypes) {
  auto error = [](const std::string& e) {
    const std::string text = constant(e);
    return text.substr(text.find(": ", 7) + 2);
  };
  EXPECT_EQ(error("ARRAY_CONTAINS(ARRAY[1], 'a')"), "cannot look in ARRAY<INT> for INT and STRING; use CAST(… AS …)");
  EXPECT_EQ(error("ARRAY_CONCAT(ARRAY[1], ARRAY['a'])"),
            "cannot bring to one type ARRAY<INT> and ARRAY<STRING>; use CAST(… AS …)");
  EXPECT_EQ(error("MAP['a']"), "MAP[…] takes pairs: MAP['a', 1, 'b', 2]");
  EXPECT_EQ(error("ARRAY_JOIN(ARRAY[1], ',')"), "ARRAY_JOIN needs an ARRAY<STRING>, found ARRAY<INT>");
}

}  // namespace
}  // namespace weir::processor
