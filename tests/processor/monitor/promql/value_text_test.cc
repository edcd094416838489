#include "processor/monitor/promql/value_text.h"

#include <gtest/gtest.h>

#include <cmath>

namespace weir::processor::promql {
namespace {

TEST(PromqlValueText, NumbersHaveNoExponent) {
  EXPECT_EQ(number_text(0.1), "0.1");
  EXPECT_EQ(number_text(-0.0), "-0");
  EXPECT_EQ(number_text(1e6), "1000000");
  EXPECT_EQ(number_text(1e23), "100000000000000000000000");
  EXPECT_EQ(number_text(-1.5e-7), "-0.00000015");
  EXPECT_EQ(number_text(123456789.125), "123456789.125");
  EXPECT_EQ(number_text(NAN), "NaN");
  EXPECT_EQ(number_text(-INFINITY), "-Inf");
}

TEST(PromqlValueText, WritesEachTypeAsPrometheusDoes) {
  EXPECT_EQ(to_json(1.5, 1'700'000'000'050), R"({"resultType":"scalar","result":[1700000000.050,"1.5"]})");
  EXPECT_EQ(to_json(std::string("a\"b"), 1000), R"({"resultType":"string","result":[1,"a\"b"]})");
  EXPECT_EQ(
      to_json(std::vector<VectorSample>{{{{"a", "b"}}, {2000, INFINITY}}, {{}, {2000, 0}}}, 2000),
      R"({"resultType":"vector","result":[{"metric":{"a":"b"},"value":[2,"+Inf"]},{"metric":{},"value":[2,"0"]}]})");
  EXPECT_EQ(to_json(std::vector<Series>{{{{"a", "b"}}, {{1000, 1}, {2000, 2}}}}, 0),
            R"({"resultType":"matrix","result":[{"metric":{"a":"b"},"values":[[1,"1"],[2,"2"]]}]})");
  EXPECT_EQ(to_json(std::vector<Series>(), 0), R"({"resultType":"matrix","result":[]})");
}

}  // namespace
}  // namespace weir::processor::promql
