#include <gtest/gtest.h>

#include "tests/processor/functions/constant.h"

// The values are those of Flink's own tests, and of its source for the corner cases.
namespace weir::processor {
namespace time_test {

void expect(std::initializer_list<ConstantCase> cases, const char* zone = "UTC") {
  for (const ConstantCase& c : cases) EXPECT_EQ(constant(c.expression, zone), c.value) << c.expression;
}

TEST(TimeFunctions, ExtractParts) {
  const std::string t = "TIMESTAMP '1996-11-10 06:55:44.333'";
  for (auto [unit, value] : std::initializer_list<std::pair<const char*, const char*>>{{"MILLENNIUM", "2"},
                                                                                       {"CENTURY", "20"},
                                                                                       {"DECADE", "199"},
                                                                                       {"YEAR", "1996"},
                                                                                       {"QUARTER", "4"},
                                                                                       {"MONTH", "11"},
                                                                                       {"WEEK", "45"},
                                                                                       {"DAY", "10"},
                                                                                       {"HOUR", "6"},
                                                                                       {"MINUTE", "55"},
                                                                                       {"SECOND", "44"},
                                                                                       {"DOY", "315"},
                                                                                       {"ISOYEAR", "1996"},
                                                                                       {"DOW", "1"},
                                                                                       {"ISODOW", "7"},
                                                                                       {"EPOCH", "847608944"},
                                                                                       {"MILLISECOND", "333"},
                                                                                       {"MICROSECOND", "333000"},
                                                                                       {"NANOSECOND", "333000000"}})
    EXPECT_EQ(constant("EXTRACT(" + std::string(unit) + " FROM " + t + ")"), value) << unit;
  expect({{"EXTRACT(ISOYEAR FROM TIMESTAMP '1950-01-01 00:00:00')", "1949"},
          {"EXTRACT(ISOYEAR FROM TIMESTAMP '1969-12-29 00:00:00')", "1970"},
          {"EXTRACT(ISOYEAR FROM TIMESTAMP '2006-01-01 00:00:00')", "2005"},
          {"EXTRACT(WEEK FROM TIMESTAMP '2005-01-02 00:00:00')", "53"},
          // Before 1970 Flink cuts towards 1970.
          {"HOUR(TIMESTAMP '1969-12-31 23:00:00')", "-1"},
          {"DAYOFMONTH(TIMESTAMP '1969-12-31 23:00:00')", "1"},
          {"EXTRACT(FORTNIGHT FROM TIMESTAMP '1969-12-31 23:00:00')",
           "error: 1:35: EXTRACT does not take the unit `FORTNIGHT`"},
          {"YEAR('2024')", "error: 1:32: argument 1 of YEAR must be a TIMESTAMP, DATE or TIME, found STRING"}});
}

TEST(TimeFunctions, Round) {
  auto rounded = [](const std::string& f, const std::string& t, const std::string& unit) {
    return constant(f + "(TIMESTAMP '" + t + "' TO " + unit + ")").substr(0, 19);
  };
  EXPECT_EQ(rounded("FLOOR", "2018-03-20 06:44:31", "DAY"), "2018-03-20 00:00:00");
  EXPECT_EQ(rounded("FLOOR", "2021-03-01 00:00:00", "WEEK"), "2021-02-28 00:00:00");
  EXPECT_EQ(rounded("FLOOR", "2021-03-21 00:00:00", "QUARTER"), "2021-01-01 00:00:00");
  EXPECT_EQ(rounded("FLOOR", "2018-01-02 21:00:01", "DECADE"), "2010-01-01 00:00:00");
  EXPECT_EQ(rounded("FLOOR", "2018-01-02 21:00:01", "CENTURY"), "2001-01-01 00:00:00");
  EXPECT_EQ(rounded("FLOOR", "2018-01-02 21:00:01", "MILLENNIUM"), "2001-01-01 00:00:00");
  EXPECT_EQ(rounded("FLOOR", "1969-12-31 23:59:59", "DAY"), "1969-12-31 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2018-03-20 06:00:00", "HOUR"), "2018-03-20 06:00:00");
  EXPECT_EQ(rounded("CEIL", "2018-03-31 00:00:01", "DAY"), "2018-04-01 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2021-02-27 00:00:00", "WEEK"), "2021-02-28 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2021-03-01 00:00:00", "WEEK"), "2021-03-07 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2018-03-01 21:00:01", "MONTH"), "2018-03-01 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2018-12-02 00:00:00", "MONTH"), "2019-01-01 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2021-03-21 00:00:00", "QUARTER"), "2021-04-01 00:00:00");
  EXPECT_EQ(rounded("CEIL", "2018-01-01 21:00:01", "YEAR"), "2018-01-01 00:00:00");
  EXPECT_EQ(rounded("CEILING", "1999-01-01 00:00:00", "DECADE"), "2000-01-01 00:00:00");
  EXPECT_EQ(rounded("CEIL", "1999-01-01 00:00:00", "CENTURY"), "2001-01-01 00:00:00");
}

TEST(TimeFunctions, AddAndDiff) {
  const std::string t = "TIMESTAMP '2017-11-29 22:58:58.998'";
  for (auto [call, value] :
       std::initializer_list<std::pair<const char*, const char*>>{{"YEAR, -1000", "1017-11-29 22:58:58.998"},
                                                                  {"QUARTER, 1", "2018-02-28 22:58:58.998"},
                                                                  {"MONTH, -61", "2012-10-29 22:58:58.998"},
                                                                  {"WEEK, -1000", "1998-09-30 22:58:58.998"},
                                                                  {"SQL_TSI_DAY, 3", "2017-12-02 22:58:58.998"},
                                                                  {"SECOND, -1000", "2017-11-29 22:42:18.998"}}) {
    EXPECT_EQ(constant("TIMESTAMPADD(" + std::string(call) + ", " + t + ")"), value) << call;
  }
  auto diff = [](const char* unit, const char* a, const char* b) {
    return constant(std::string("TIMESTAMPDIFF(") + unit + ", TIMESTAMP '" + a + "', TIMESTAMP '" + b + "')");
  };
  EXPECT_EQ(diff("HOUR", "2018-07-03 11:11:11", "2018-07-04 12:12:11"), "25");
  EXPECT_EQ(diff("WEEK", "2018-05-03 11:11:11", "2018-07-03 11:12:12"), "8");
  EXPECT_EQ(diff("MONTH", "2019-09-01 00:00:00", "2016-08-01 00:00:00"), "-37");
  EXPECT_EQ(diff("MONTH", "2016-06-15 11:00:00", "2018-05-19 00:00:00"), "23");
  EXPECT_EQ(diff("MONTH", "2024-01-15 12:00:00", "2024-02-15 11:00:00"), "0");
  EXPECT_EQ(diff("QUARTER", "2018-01-03 11:11:11", "2018-09-05 11:11:11"), "2");
  EXPECT_EQ(diff("MINUTE", "1970-01-01 01:02:03", "1970-01-01 00:00:00"), "-62");
  expect({{"TIMESTAMP '2024-03-31 10:00:00' - INTERVAL '1' MONTH", "2024-02-29 10:00:00.000"},
          {"TIMESTAMP '2024-02-29 10:00:00' + INTERVAL '1' YEAR", "2025-02-28 10:00:00.000"},
          {"1 + INTERVAL '1' MONTH", "error: 1:29: an interval of months can only be added to a time, found INT"},
          {"INTERVAL '1' MONTH",
           "error: 1:27: an interval of months can only be added to a time, or subtracted from one"}});
}

TEST(TimeFunctions, TextInTheSessionsZone) {
  expect(
      {{"DATE_FORMAT(TIMESTAMP '2018-03-14 01:02:03.123', 'yyyy/MM/dd HH:mm:ss.SSSSSS')", "2018/03/14 01:02:03.123000"},
       {"DATE_FORMAT(TIMESTAMP '2018-03-04 13:02:03', 'EEE, d MMM yy h a')", "Sun, 4 Mar 18 1 PM"},
       {"DATE_FORMAT('2018-03-14 01:02:03', 'yyyy/MM/dd HH:mm:ss')", "2018/03/14 01:02:03"},
       {"DATE_FORMAT('invalid value', 'yyyy/MM/dd HH:mm:ss')", "NULL"},
       {"FROM_UNIXTIME(44)", "1970-01-01 00:00:44"},
       {"FROM_UNIXTIME(-1, 'yyyy-MM-dd HH:mm:ss.SSS')", "1969-12-31 23:59:59.000"},
       {"UNIX_TIMESTAMP('x')", "-9223372036854775808"},
       {"UNIX_TIMESTAMP('', '', '')", "error: 1:27: UNIX_TIMESTAMP takes 1 to 2 arguments, found 3"},
       {"CONVERT_TZ('1970-01-01 00:00:00', 'UTC', 'America/Los_Angeles')", "1969-12-31 16:00:00"},
       {"CONVERT_TZ('invalid value', 'UTC', 'Asia/Shanghai')", "NULL"},
       {"CONVERT_TZ('x', 'UTC', 'Europa/Berlin')",
        "error: 1:50: unknown time zone 'Europa/Berlin'; expected one such as 'Europe/Berlin'"},
       {"TO_TIMESTAMP('abc')", "NULL"},
       {"TO_TIMESTAMP('20170915000000', 'yyyy' || 'MMddHHmmss')", "2017-09-15 00:00:00.000"}});
  expect({{"FROM_UNIXTIME(44)", "1970-01-01 09:00:44"},
          {"FROM_UNIXTIME(44, 'yy-MM-dd HH-mm-ss')", "70-01-01 09-00-44"},
          {"UNIX_TIMESTAMP('2015-07-24 10:00:00')", "1437699600"},
          {"UNIX_TIMESTAMP('2015/07/24 10:00:00.5', 'yyyy/MM/dd HH:mm:ss.S')", "1437699600"}},
         "Asia/Tokyo");
  expect({{"UNIX_TIMESTAMP('1970-01-01 08:00:01.001', 'yyyy-MM-dd HH:mm:ss.SSS')", "25201"},
          {"UNIX_TIMESTAMP('1970-01-01 08:00:01.001 +0800', 'yyyy-MM-dd HH:mm:ss.SSS X')", "1"},
          {"UNIX_TIMESTAMP('1970-01-01 08:00:01.001 +0800', 'yyyy-MM-dd HH:mm:ss.SSS')", "25201"},
          {"UNIX_TIMESTAMP('1970-01-01 08:00:01.001', 'yyyy-MM-dd HH:mm:ss.SSS X')", "-9223372036854775808"}},
         "Europe/Berlin");
  // The hour that summer time skips.
  expect({{"UNIX_TIMESTAMP('2005-03-27 03:00:00')", "1111885200"},
          {"UNIX_TIMESTAMP('2005-03-27 02:00:00')", "1111885200"},
          {"FROM_UNIXTIME(1111885200)", "2005-03-27 03:00:00"}},
         "MET");
}

TEST(TimeFunctions, LocalTimesInTheSessionsZone) {
  expect({{"TO_TIMESTAMP_LTZ(100, 0)", "1970-01-01 08:01:40.000"},
          {"TO_TIMESTAMP_LTZ(CAST(100.9 AS FLOAT), 0)", "1970-01-01 08:01:40.900"},
          {"CAST(TO_TIMESTAMP_LTZ(0) AS TIMESTAMP(3))", "1970-01-01 08:00:00.000"},
          {"TO_TIMESTAMP_LTZ(0) = TIMESTAMP '1970-01-01 08:00:00'", "TRUE"},
          {"UNIX_TIMESTAMP(CAST(CAST('1970-01-01 08:00:01' AS TIMESTAMP_LTZ(3)) AS STRING))", "1"},
          {"EXTRACT(HOUR FROM TO_TIMESTAMP_LTZ(0))", "8"},
          {"DATE_FORMAT(TO_TIMESTAMP_LTZ(0), 'HH:mm')", "08:00"},
          {"FLOOR(TO_TIMESTAMP_LTZ(100, 0) TO DAY)", "1970-01-01 00:00:00.000"}},
         "Asia/Shanghai");
  expect({{"EXTRACT(HOUR FROM TO_TIMESTAMP_LTZ(1521502831, 0))", "6"},
          {"FLOOR(TO_TIMESTAMP_LTZ(1521502831, 0) TO HOUR)", "2018-03-20 06:00:00.000"},
          {"CEIL(TO_TIMESTAMP_LTZ(1521502831, 0) TO HOUR)", "2018-03-20 07:00:00.000"}},
         "Asia/Rangoon");
}

}  // namespace time_test
}  // namespace weir::processor
