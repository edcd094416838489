// Each aggregate on each kind of column, in one window, over two that are merged, and through a checkpoint.
#include "processor/ops/aggregates.h"

#include <gtest/gtest.h>

#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

/// SELECT `select` over the records, each a list of JSON fields, as the value of one column of `type`. All three ways
/// of computing it have to agree.
std::string value_of(const std::string& type, const std::string& select, const std::vector<std::string>& records) {
  std::string agreed;
  for (bool merged : {false, true}) {
    // The records lie in two slices of a HOP window; TUMBLE holds them in one.
    std::string window = merged ? "HOP(TABLE t, DESCRIPTOR(et), INTERVAL '1' SECOND, INTERVAL '60' SECOND)"
                                : "TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '60' SECOND)";
    auto job = compile(
        "CREATE TABLE t (ts BIGINT, i INT, b BIGINT, ti TINYINT, f FLOAT, d DOUBLE, s STRING, o BOOLEAN, t3 "
        "TIMESTAMP(3), "
        "et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
        "('connector'='kafka','topic'='in','format'='json');"
        "CREATE TABLE r (v " +
        type + ") WITH ('connector'='kafka','topic'='out','format'='json');INSERT INTO r SELECT " + select +
        " FROM TABLE(" + window +
        ") GROUP BY window_start, window_end HAVING window_start = TIMESTAMP '1970-01-01 00:00:00'");
    if (!job) return "error: " + job.error().detail;
    auto shared = std::make_shared<const CompiledJob>(std::move(*job));
    for (bool restart : {false, true}) {
      auto core = std::make_unique<JobCore>(shared);
      core->set_partitions(0, {PartitionProgress{}});
      Offset offset = 0;
      for (const std::string& r : records) {
        std::string record = "{\"ts\":" + std::to_string(offset * 1000) + (r.empty() ? "" : ",") + r + "}";
        Status s = core->add_records(0, 0, {{offset++, record}});
        if (!s) return "error: " + s.error().detail;
        core->take_output();
        if (!restart) continue;
        Buffer checkpoint = core->checkpoint();
        core = std::make_unique<JobCore>(shared);
        EXPECT_TRUE(core->restore(checkpoint).ok());
      }
      EXPECT_TRUE(core->end_partition(0, 0).ok());
      auto rows = core->take_output();
      EXPECT_EQ(rows.size(), 1u) << select;
      if (rows.size() != 1) return "no row";
      std::string value = rows[0].value.substr(5, rows[0].value.size() - 6);
      if (agreed.empty()) agreed = value;
      EXPECT_EQ(value, agreed) << select << (merged ? ", merged" : "") << (restart ? ", restarted" : "");
    }
  }
  return agreed;
}

TEST(Aggregates, OfNumbers) {
  const std::vector<std::string> r = {R"("i":7,"b":3,"d":1.5,"ti":100,"f":0.5)", R"("i":-8,"d":-4,"ti":100,"f":0.25)",
                                      "", R"("i":2,"b":4,"ti":-1)"};
  EXPECT_EQ(value_of("BIGINT", "COUNT(*)", r), "4");
  EXPECT_EQ(value_of("BIGINT", "COUNT(b)", r), "2");
  EXPECT_EQ(value_of("INT", "SUM(i)", r), "1");
  EXPECT_EQ(value_of("INT", "AVG(i)", r), "0");
  EXPECT_EQ(value_of("BIGINT", "AVG(b)", r), "3");
  EXPECT_EQ(value_of("TINYINT", "SUM(ti)", r), "-57");  // 199, wrapped
  EXPECT_EQ(value_of("DOUBLE", "SUM(d)", r), "-2.5");
  EXPECT_EQ(value_of("DOUBLE", "AVG(d)", r), "-1.25");
  EXPECT_EQ(value_of("FLOAT", "SUM(f)", r), "0.75");
  EXPECT_EQ(value_of("FLOAT", "AVG(f)", r), "0.375");
  EXPECT_EQ(value_of("INT", "MIN(i)", r), "-8");
  EXPECT_EQ(value_of("INT", "MAX(i)", r), "7");
  EXPECT_EQ(value_of("DOUBLE", "MIN(d)", r), "-4.0");
  EXPECT_EQ(value_of("DOUBLE", "MAX(d)", r), "1.5");
  EXPECT_EQ(value_of("DOUBLE", "PERCENTILE(i, 0.5)", r), "2.0");
  EXPECT_EQ(value_of("DOUBLE", "PERCENTILE(i, 0.75)", r), "4.5");
  EXPECT_EQ(value_of("DOUBLE", "PERCENTILE(i, 0)", r), "-8.0");
  EXPECT_EQ(value_of("DOUBLE", "PERCENTILE(i, 1)", r), "7.0");
}

TEST(Aggregates, OfTextTimesAndTruth) {
  const std::vector<std::string> r = {R"("s":"b","o":true,"t3":"2024-01-02 00:00:00")", R"("s":"a","o":false)", "",
                                      R"("s":"B","t3":"2024-01-01 00:00:00")"};
  EXPECT_EQ(value_of("STRING", "MIN(s)", r), "\"B\"");
  EXPECT_EQ(value_of("STRING", "MAX(s)", r), "\"b\"");
  EXPECT_EQ(value_of("BOOLEAN", "MIN(o)", r), "false");
  EXPECT_EQ(value_of("BOOLEAN", "MAX(o)", r), "true");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "MIN(t3)", r), "\"2024-01-01 00:00:00\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "MAX(t3)", r), "\"2024-01-02 00:00:00\"");
}

TEST(Aggregates, Distinct) {
  const std::vector<std::string> r = {R"("i":5,"s":"x","d":0.5)", R"("i":5,"s":"y","d":-0.0)",
                                      R"("i":-1,"s":"x","d":0.0)", ""};
  EXPECT_EQ(value_of("BIGINT", "COUNT(DISTINCT i)", r), "2");
  EXPECT_EQ(value_of("BIGINT", "COUNT(DISTINCT s)", r), "2");
  EXPECT_EQ(value_of("BIGINT", "COUNT(DISTINCT d)", r), "2");
  EXPECT_EQ(value_of("INT", "SUM(DISTINCT i)", r), "4");
  EXPECT_EQ(value_of("INT", "AVG(DISTINCT i)", r), "2");
  EXPECT_EQ(value_of("DOUBLE", "SUM(DISTINCT d)", r), "0.5");
  EXPECT_EQ(value_of("DOUBLE", "AVG(DISTINCT d)", r), "0.25");
  EXPECT_EQ(value_of("STRING", "MAX(DISTINCT s)", r), "\"y\"");
}

TEST(Aggregates, FilterTakesWhatIsTrueAndGuardsTheArgument) {
  const std::vector<std::string> r = {R"("i":6,"b":2)", R"("i":6,"b":0)", R"("i":6)", R"("i":1,"b":1)"};
  EXPECT_EQ(value_of("BIGINT", "COUNT(*) FILTER (WHERE b <> 0)", r), "2");
  EXPECT_EQ(value_of("BIGINT", "SUM(i / b) FILTER (WHERE b <> 0)", r), "4");
  EXPECT_EQ(value_of("BIGINT", "COUNT(DISTINCT i) FILTER (WHERE b IS NULL OR b < 1)", r), "1");
  EXPECT_EQ(value_of("BIGINT", "SUM(i / b)", r).substr(0, 6), "error:");
}

TEST(Aggregates, OfNothingAreNullOrZero) {
  const std::vector<std::string> r = {"", ""};
  for (const char* f : {"SUM(i)", "AVG(i)", "MIN(i)", "MAX(i)", "SUM(DISTINCT i)"})
    EXPECT_EQ(value_of("INT", f, r), "null");
  for (const char* f : {"SUM(d)", "AVG(d)", "MIN(d)", "PERCENTILE(d, 0.5)"})
    EXPECT_EQ(value_of("DOUBLE", f, r), "null");
  EXPECT_EQ(value_of("STRING", "MAX(s)", r), "null");
  EXPECT_EQ(value_of("BIGINT", "COUNT(i)", r), "0");
  EXPECT_EQ(value_of("BIGINT", "COUNT(DISTINCT s)", r), "0");
}

TEST(Aggregates, IntegerSumsWrapAsJavas) {
  const std::vector<std::string> r = {R"("b":9223372036854775807,"i":2147483647)", R"("b":1,"i":1)"};
  EXPECT_EQ(value_of("BIGINT", "SUM(b)", r), "-9223372036854775808");
  EXPECT_EQ(value_of("BIGINT", "AVG(b)", r), "-4611686018427387904");
  EXPECT_EQ(value_of("INT", "SUM(i)", r), "-2147483648");
}

// The values of this and the next test are those of Flink 2.3.0 for the same rows.
const std::vector<std::string> kMixed = {R"("i":2,"b":10,"d":1.5,"f":0.5,"s":"x","o":true)",
                                         R"("i":4,"b":14,"d":-4.0,"f":0.25,"s":"y\"q","o":false)",
                                         R"("i":9,"b":3,"d":2.25,"s":"x")",
                                         "",
                                         R"("i":-3,"b":1,"d":0.0,"f":3.5,"s":"z")",
                                         R"("i":100,"b":2000000000,"d":0.125,"f":3.25,"s":"w")"};

TEST(Aggregates, VariancesHaveTheTypeOfTheArgument) {
  EXPECT_EQ(value_of("INT", "VAR_POP(i)", kMixed), "1520");
  EXPECT_EQ(value_of("INT", "VAR_SAMP(i)", kMixed), "1900");
  EXPECT_EQ(value_of("INT", "VARIANCE(i)", kMixed), "1900");
  EXPECT_EQ(value_of("INT", "STDDEV_POP(i)", kMixed), "38");
  EXPECT_EQ(value_of("INT", "STDDEV_SAMP(i)", kMixed), "43");
  EXPECT_EQ(value_of("INT", "VAR_POP(DISTINCT i)", kMixed), "1520");
  EXPECT_EQ(value_of("INT", "VAR_POP(i * 10000)", kMixed), "2147483647");
  EXPECT_EQ(value_of("TINYINT", "VAR_POP(CAST(i AS TINYINT))", kMixed), "-16");
  EXPECT_EQ(value_of("BIGINT", "STDDEV_POP(b)", kMixed), "799999997");
  EXPECT_EQ(value_of("FLOAT", "VAR_POP(f)", kMixed), "2.265625");
  const std::vector<std::string> two = {R"("d":1000000001,"i":7)", R"("d":1000000003)"};
  EXPECT_EQ(value_of("DOUBLE", "VAR_POP(d)", two), "1.0");  // SUM(d * d) would have lost it
  EXPECT_EQ(value_of("DOUBLE", "STDDEV(d)", two), "1.4142135623730951");
  EXPECT_EQ(value_of("INT", "VAR_POP(i)", two), "0");
  EXPECT_EQ(value_of("INT", "VAR_SAMP(i)", two), "null");  // a single value
  EXPECT_EQ(value_of("DOUBLE", "VAR_POP(d)", {""}), "null");
}

TEST(Aggregates, FirstLastAndListsFollowTheOrderOfArrival) {
  EXPECT_EQ(value_of("INT", "FIRST_VALUE(i)", kMixed), "2");
  EXPECT_EQ(value_of("INT", "LAST_VALUE(i)", kMixed), "100");
  EXPECT_EQ(value_of("BOOLEAN", "LAST_VALUE(o)", kMixed), "false");
  EXPECT_EQ(value_of("DOUBLE", "LAST_VALUE(d)", kMixed), "0.125");
  EXPECT_EQ(value_of("STRING", "LAST_VALUE(s)", kMixed), "\"w\"");
  EXPECT_EQ(value_of("STRING", "FIRST_VALUE(s) FILTER (WHERE i > 5)", kMixed), "\"x\"");
  EXPECT_EQ(value_of("STRING", "FIRST_VALUE(s)", {"", ""}), "null");
  EXPECT_EQ(value_of("STRING", "LISTAGG(s)", kMixed), R"("x,y\"q,x,z,w")");
  EXPECT_EQ(value_of("STRING", "LISTAGG(s, ' | ')", kMixed), R"("x | y\"q | x | z | w")");
  EXPECT_EQ(value_of("STRING", "LISTAGG(DISTINCT s)", kMixed), R"("x,y\"q,z,w")");
  EXPECT_EQ(value_of("STRING", "LISTAGG(s)", {R"("s":"")"}), "\"\"");
  EXPECT_EQ(value_of("STRING", "LISTAGG(s)", {""}), "null");
}

TEST(Aggregates, JsonArrays) {
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(s)", kMixed), R"("[\"x\",\"y\\\"q\",\"x\",\"z\",\"w\"]")");
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(i NULL ON NULL)", kMixed), R"("[2,4,9,null,-3,100]")");
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(o ABSENT ON NULL)", kMixed), R"("[true,false]")");
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(d)", kMixed), R"("[1.5,-4.0,2.25,0.0,0.125]")");
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(d)", {""}), R"("[]")");
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(t3)", {R"("t3":"1970-01-01 00:00:07.500")"}),
            R"("[\"1970-01-01T00:00:07.5\"]")");
  // As Java's BigDecimal: new BigDecimal(Double.toString(d)).toString().
  EXPECT_EQ(value_of("STRING", "JSON_ARRAYAGG(d)",
                     {R"("d":1e10)", R"("d":-0.0001)", R"("d":2.5e-7)", R"("d":12345678.0)", R"("d":12345678.5)"}),
            R"("[1.0E+10,-0.00010,2.5E-7,12345678,12345678.5]")");
}

TEST(Aggregates, AnApproximatePercentileLiesBetweenTheLeastAndTheLargestValue) {
  const auto percentile = [](const std::string& fraction, const std::vector<double>& values) {
    std::vector<std::string> records;
    for (const double v : values) records.push_back("\"d\":" + std::to_string(v));
    return std::stod(value_of("DOUBLE", "APPROX_PERCENTILE(d, " + fraction + ")", records));
  };
  EXPECT_EQ(percentile("0.95", {900, 900, 900}), 900);
  EXPECT_EQ(percentile("0.95", {917}), 917) << "it is rounded to 908.9, as 900 is";
  EXPECT_EQ(percentile("0.5", {-900}), -900);
  for (const std::vector<double>& values :
       {std::vector<double>{900, 901, 917}, {917, 916, 900}, {901, 900, 5}, {917, 3000}, {916, 917, 915}})
    for (const char* fraction : {"0.0", "0.5", "1.0"}) {
      EXPECT_GE(percentile(fraction, values), std::ranges::min(values));
      EXPECT_LE(percentile(fraction, values), std::ranges::max(values));
    }
  EXPECT_EQ(value_of("ARRAY<DOUBLE>", "APPROX_PERCENTILE(i, ARRAY[0.5, 0.95])", {R"("i":900)"}), "[900.0,900.0]");
}

TEST(Aggregates, Approximations) {
  std::vector<std::string> r;
  for (int i = 0; i < 59; ++i)
    r.push_back("\"i\":" + std::to_string(100 + i) + ",\"s\":\"" + std::to_string(i % 7) + "\"");
  EXPECT_EQ(value_of("BIGINT", "APPROX_COUNT_DISTINCT(s)", r), "7");
  EXPECT_EQ(value_of("BIGINT", "APPROX_COUNT_DISTINCT(i)", r), "59");
  EXPECT_EQ(value_of("BIGINT", "APPROX_COUNT_DISTINCT(d)", r), "0");
  for (int percent : {0, 50, 95, 100}) {
    std::string p = percent == 100 ? "1.0" : "0." + std::to_string(percent);
    double exact = std::stod(value_of("DOUBLE", "PERCENTILE(i, " + p + ")", r));
    EXPECT_NEAR(std::stod(value_of("DOUBLE", "APPROX_PERCENTILE(i, " + p + ")", r)), exact, exact * 0.011);
    EXPECT_NEAR(std::stod(value_of("DOUBLE", "APPROX_PERCENTILE(-i, " + p + ")", r)), exact - 258, 158 * 0.011);
  }
  EXPECT_EQ(value_of("DOUBLE", "APPROX_PERCENTILE(d, 0.5)", r), "null");
  EXPECT_EQ(value_of("DOUBLE", "PERCENTILE(DISTINCT i, 0.5)", {R"("i":1)", R"("i":1)", R"("i":3)"}), "2.0");
}

TEST(Aggregates, OrderOfArrivalIsByPartitionThenOffset) {
  auto job = compile(
      "CREATE TABLE t (ts BIGINT, s STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE r (f STRING, l STRING, a STRING) WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO r SELECT FIRST_VALUE(s), LAST_VALUE(s), LISTAGG(s) FROM TABLE(HOP(TABLE t, DESCRIPTOR(et), INTERVAL "
      "'1' SECOND, INTERVAL '60' SECOND)) GROUP BY window_start, window_end HAVING window_start = TIMESTAMP "
      "'1970-01-01 "
      "00:00:00'");
  ASSERT_TRUE(job.ok()) << job.error().detail;
  auto shared = std::make_shared<const CompiledJob>(std::move(*job));
  // Partition 0 has a b, partition 1 has c d; within each, the later row has the earlier time.
  for (const char* order : {"0011", "1100", "0101", "1010"}) {
    auto core = std::make_unique<JobCore>(shared);
    core->set_partitions(0, {PartitionProgress{}, PartitionProgress{}});
    Offset next[2] = {0, 0};
    for (const char* p = order; *p; ++p) {
      PartitionId partition = *p - '0';
      Offset offset = next[partition]++;
      std::string record = "{\"ts\":" + std::to_string(9000 - offset * 5000) + ",\"s\":\"" +
                           std::string(1, static_cast<char>('a' + 2 * partition + offset)) + "\"}";
      ASSERT_TRUE(core->add_records(0, partition, {{offset, record}}).ok());
      core->take_output();
      Buffer checkpoint = core->checkpoint();
      core = std::make_unique<JobCore>(shared);
      ASSERT_TRUE(core->restore(checkpoint).ok());
    }
    ASSERT_TRUE(core->end_partition(0, 0).ok());
    ASSERT_TRUE(core->end_partition(0, 1).ok());
    auto rows = core->take_output();
    ASSERT_EQ(rows.size(), 1u);
    EXPECT_EQ(rows[0].value, R"({"f":"a","l":"d","a":"a,b,c,d"})") << order;
  }
}

TEST(Aggregates, ErrorsNameWhatWouldBeRight) {
  const std::vector<std::string> none;
  EXPECT_NE(value_of("STRING", "LISTAGG(i)", none).find("LISTAGG needs a STRING, found INT"), std::string::npos);
  EXPECT_NE(value_of("STRING", "LISTAGG(s, s)", none).find("the separator of LISTAGG is a 'text'"), std::string::npos);
  EXPECT_NE(value_of("INT", "VAR_POP(s)", none).find("VAR_POP needs a number, found STRING"), std::string::npos);
  EXPECT_NE(value_of("INT", "LISTAGG(s, ',', 1)", none).find("LISTAGG takes 1 or 2 arguments, found 3"),
            std::string::npos);
}

}  // namespace
}  // namespace weir::processor
