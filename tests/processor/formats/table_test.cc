// Tables from record to record: ROW columns and the types that JSON has no literals for, through whole jobs.
#include "processor/table/table.h"

#include <gtest/gtest.h>

#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace table_test {

using namespace std::string_view_literals;

constexpr const char* kOptions = " WITH ('connector'='kafka','format'='json','topic'=";

/// The rows that a job writes for records of partition 0, one per line, behind their keys if they have any; "error: …"
/// if it does not compile or fails.
std::string rows_of(const std::string& script, std::vector<JobCore::Record> in) {
  auto compiled = compile(script);
  if (!compiled) return "error: " + compiled.error().detail;
  JobCore core(std::make_shared<const CompiledJob>(std::move(*compiled)));
  core.set_partitions(0, {PartitionProgress{}});
  for (size_t i = 0; i < in.size(); ++i) in[i].offset = static_cast<Offset>(i);
  Status s = core.add_records(0, 0, in);
  if (s) s = core.end_partition(0, 0);
  if (!s) return "error: " + s.error().detail;
  std::string out;
  for (const OutputRow& row : core.take_output()) out += (row.key ? *row.key + " " : "") + row.value + "\n";
  return out;
}
std::string rows_of(const std::string& script, const std::vector<std::string>& records) {
  std::vector<JobCore::Record> in;
  for (const std::string& r : records) in.push_back({0, r});
  return rows_of(script, std::move(in));
}

/// As Nexmark's generator for Kafka writes it.
const std::string kFeed = std::string("CREATE TABLE feed (event_type INT, person ROW<id BIGINT, name STRING>, bid ") +
                          "ROW<auction BIGINT, price BIGINT NOT NULL, `dateTime` TIMESTAMP(3), extra ROW(a INT, b " +
                          "STRING)>, et AS CASE event_type WHEN 2 THEN bid.`dateTime` ELSE TIMESTAMP '1970-01-01 " +
                          "00:00:00' END, WATERMARK FOR et AS et - INTERVAL '4' SECOND)" + kOptions + "'in');" +
                          "CREATE VIEW bids AS SELECT bid.auction, feed.bid.price AS p, et FROM feed WHERE " +
                          "event_type = 2;";
const std::string kGroup = "GROUP BY window_start, window_end";
std::string tumble(const std::string& table) {
  return " FROM TABLE(TUMBLE(TABLE " + table + ", DESCRIPTOR(et), INTERVAL '10' SECOND)) ";
}
std::string feed_job(const std::string& columns, const std::string& select, const std::string& table = "feed",
                     const std::string& keys = "") {
  return kFeed + "CREATE TABLE o (" + columns + ")" + kOptions + "'out'); INSERT INTO o SELECT " + select +
         tumble(table) + kGroup + keys;
}

const std::vector<std::string> kRecords = {
    R"({"event_type":0,"person":{"id":1,"name":"a"},"auction":null,"bid":null})",
    R"({"event_type":2,"bid":{"auction":7,"bidder":1,"price":30,"dateTime":"1970-01-01 00:00:01"}})",
    R"({"event_type":2,"person":null,"bid":{"auction":7,"price":50,"dateTime":"1970-01-01 00:00:02","extra":{"b":"x"}}})",
    R"({"event_type":1,"person":{}})"};

TEST(Row, FieldsAreColumns) {
  EXPECT_EQ(rows_of(feed_job("auction BIGINT, top BIGINT, n BIGINT", "auction, MAX(p), COUNT(*)", "bids", ", auction"),
                    kRecords),
            "{\"auction\":7,\"top\":50,\"n\":2}\n");
  // A null or missing ROW has null fields; one without a field is still a ROW.
  EXPECT_EQ(rows_of(feed_job("rows_ BIGINT, ids BIGINT, a BIGINT, b BIGINT",
                             "COUNT(*) FILTER (WHERE person IS NOT NULL), COUNT(person.id), COUNT(bid.extra.a), "
                             "COUNT(bid.extra.b)"),
                    kRecords),
            "{\"rows_\":2,\"ids\":1,\"a\":0,\"b\":1}\n");
}

TEST(Row, UnreadFieldsAreNotDecoded) {
  auto job = compile(feed_job("auction BIGINT, n BIGINT", "auction, COUNT(*)", "bids", ", auction"));
  ASSERT_TRUE(job.ok()) << job.error().message();
  // event_type, and behind the four columns person.id, person.name, bid.auction, bid.price, bid.dateTime, …
  EXPECT_EQ(job->inputs[0].columns, (std::vector<int>{0, 6, 8}));
}

TEST(Row, IsWrittenWithItsFields) {
  EXPECT_EQ(rows_of(feed_job("r ROW<auction BIGINT, inner_ ROW<n BIGINT, t STRING>>",
                             "ROW(auction, ROW(COUNT(*), 'x'))", "bids", ", auction"),
                    kRecords),
            "{\"r\":{\"auction\":7,\"inner_\":{\"n\":2,\"t\":\"x\"}}}\n");
  EXPECT_EQ(rows_of(feed_job("r ROW<a STRING>", "CAST(ROW(auction) AS ROW<a STRING>)", "bids", ", auction"), kRecords),
            "{\"r\":{\"a\":\"7\"}}\n");
  EXPECT_EQ(rows_of(feed_job("n BIGINT", "CAST(ROW(COUNT(*), 1) AS ROW<n BIGINT, m INT>).n"), kRecords), "{\"n\":4}\n");
}

TEST(Row, ErrorsNameTheField) {
  auto error = [](const std::string& columns, const std::string& select, const std::string& keys = "") {
    std::string e = rows_of(feed_job(columns, select, "feed", keys), std::vector<std::string>{});
    return e.substr(e.find(": ", 7) + 2);
  };
  EXPECT_EQ(error("n BIGINT", "MAX(person.idd)"), "the ROW has no field `idd`; did you mean `id`?");
  EXPECT_EQ(error("n BIGINT", "MAX(persn.id)"), "unknown table `persn` before `.id`");
  EXPECT_EQ(error("n BIGINT", "MAX(person.id.x)"), "`.x` needs a ROW, found BIGINT");
  EXPECT_EQ(error("n BIGINT", "COUNT(DISTINCT person)"), "COUNT takes the fields of a ROW, not the ROW");
  EXPECT_EQ(error("r ROW<a INT>", "ROW(1, 2)"), "`r` has 1 fields, the ROW 2");
  EXPECT_EQ(error("r ROW<a INT>", "COUNT(*)"), "column `r` is a ROW, the query gives BIGINT");
  EXPECT_EQ(rows_of(feed_job("n BIGINT", "MAX(person.id)"), {R"({"event_type":0,"person":{"id":"x"}})"}),
            "error: in/0/0: field `person.id` is not a valid BIGINT: \"x\"");
  EXPECT_EQ(rows_of(feed_job("n BIGINT", "MAX(person.id)"), {R"({"event_type":0,"person":7})"}),
            "error: in/0/0: field `person` is not a valid ROW: 7");
}

/// The value of an expression over one record, as JSON.
std::string value_of(const std::string& type, const std::string& expr, const std::string& record = "{}") {
  std::string out = rows_of(
      std::string("CREATE TABLE t (p DECIMAL(10, 2), q DECIMAL(10, 2), w DECIMAL(38, 10), i INT, d DOUBLE, day_ DATE, "
                  "time_ TIME(3), x BYTES, a ARRAY<BIGINT>, m MAP<STRING, STRING>, ts TIMESTAMP(3), et AS "
                  "TO_TIMESTAMP_LTZ(COALESCE(i, 0) * 0, 3), WATERMARK FOR et AS et)") +
          kOptions + "'in'); CREATE TABLE o (v " + type + ")" + kOptions + "'out'); INSERT INTO o SELECT " + expr +
          tumble("t") + kGroup + ", " + expr,
      {record});
  return out.substr(0, 5) == "{\"v\":" ? out.substr(5, out.size() - 7) : out;
}

TEST(Decimal, ArithmeticHasFlinksTypesAndRounding) {
  const std::string r = R"({"p":"10.00","q":3,"w":"12345678901234567890.0123456789","i":7,"d":0.5})";
  EXPECT_EQ(value_of("DECIMAL(11, 2)", "p + q", r), "13");
  EXPECT_EQ(value_of("DECIMAL(21, 4)", "p * q - 0.5", r), "29.5");
  EXPECT_EQ(value_of("DECIMAL(23, 13)", "p / q", r), "3.3333333333333");
  EXPECT_EQ(value_of("DECIMAL(10, 2)", "p % q", r), "1");
  EXPECT_EQ(value_of("DECIMAL(10, 2)", "-p", r), "-1E+1");
  EXPECT_EQ(value_of("STRING", "CAST(-p AS STRING)", r), "\"-10.00\"");
  EXPECT_EQ(value_of("DECIMAL(38, 9)", "w + i", r), "12345678901234567897.012345679");
  EXPECT_EQ(value_of("DOUBLE", "p * d", r), "5.0");
  EXPECT_EQ(value_of("DECIMAL(10, 2)", "q / (p - 10)", r), "error: in/0/0: division by zero");
  EXPECT_EQ(value_of("BOOLEAN", "p > q AND q = 3 AND q < 3.5 AND p > i AND p = '10'", r), "true");
  // The sum has more digits than a DECIMAL can hold.
  EXPECT_EQ(value_of("DECIMAL(38, 0)", "CAST('99999999999999999999999999999999999999' AS DECIMAL(38, 0)) + 1", r),
            "null");
}

TEST(Decimal, SumsAndMeans) {
  auto row = [](const std::string& type, const std::string& select, const std::vector<std::string>& values) {
    std::vector<std::string> records;
    for (const std::string& v : values) records.push_back("{\"p\":" + v + "}");
    return rows_of("CREATE TABLE t (p DECIMAL(38, 2), et AS TO_TIMESTAMP_LTZ(0, 3), WATERMARK FOR et AS et)" +
                       std::string(kOptions) + "'in'); CREATE TABLE o (v " + type + ")" + kOptions +
                       "'out'); INSERT INTO o SELECT " + select + tumble("t") + kGroup,
                   records);
  };
  EXPECT_EQ(row("DECIMAL(38, 2)", "SUM(p)", {"10.10", "-0.25", "null", "0.10", "0.10"}), "{\"v\":10.05}\n");
  EXPECT_EQ(row("DECIMAL(38, 2)", "SUM(DISTINCT p)", {"10.10", "0.10", "0.10"}), "{\"v\":10.2}\n");
  EXPECT_EQ(row("DECIMAL(38, 6)", "AVG(p)", {"10", "null", "0", "0"}), "{\"v\":3.333333}\n");
  EXPECT_EQ(row("DECIMAL(38, 2)", "MAX(p)", {"9", "-10", "10"}), "{\"v\":1E+1}\n");
  EXPECT_EQ(row("DECIMAL(38, 2)", "SUM(p)", {"null"}), "{\"v\":null}\n");
  const std::string most = std::string(36, '9');
  EXPECT_EQ(row("DECIMAL(38, 2)", "SUM(p)", {most, "1"}), "{\"v\":null}\n");
}

TEST(Decimal, Casts) {
  const std::string r = R"({"p":-7.89,"i":7,"d":1.005})";
  EXPECT_EQ(value_of("INT", "CAST(p AS INT)", r), "-7");
  EXPECT_EQ(value_of("DOUBLE", "CAST(p AS DOUBLE)", r), "-7.89");
  EXPECT_EQ(value_of("DECIMAL(3, 1)", "CAST(p AS DECIMAL(3, 1))", r), "-7.9");
  EXPECT_EQ(value_of("DECIMAL(2, 2)", "CAST(p AS DECIMAL(2, 2))", r), "null");
  EXPECT_EQ(value_of("DECIMAL(5, 2)", "CAST(d AS DECIMAL(5, 2))", r), "1.01");  // rounds what Double.toString gives
  EXPECT_EQ(value_of("DECIMAL(5, 2)", "CAST(' 1e1 ' AS DECIMAL(5, 2))", r), "1E+1");
  EXPECT_EQ(value_of("DECIMAL(5, 2)", "TRY_CAST('x' AS DECIMAL(5, 2))", r), "null");
  EXPECT_EQ(value_of("DECIMAL(5, 2)", "CAST('x' AS DECIMAL(5, 2))", r).substr(0, 41),
            "error: in/0/0: cannot cast 'x' to DECIMAL");
}

TEST(DateAndTime, CastsAndComparisons) {
  const std::string r = R"({"day_":"2024-02-29","time_":"07:08:09.5","ts":"1969-12-31 23:59:59.999"})";
  EXPECT_EQ(value_of("DATE", "day_", r), "\"2024-02-29\"");
  EXPECT_EQ(value_of("TIME(3)", "time_", r), "\"07:08:09.5\"");
  EXPECT_EQ(value_of("STRING", "CAST(day_ AS STRING) || ' ' || CAST(time_ AS STRING)", r), "\"2024-02-29 07:08:09.5\"");
  EXPECT_EQ(value_of("TIMESTAMP(3)", "CAST(day_ AS TIMESTAMP(3))", r), "\"2024-02-29 00:00:00\"");
  EXPECT_EQ(value_of("DATE", "CAST(ts AS DATE)", r), "\"1969-12-31\"");
  EXPECT_EQ(value_of("TIME(0)", "CAST(ts AS TIME)", r), "\"23:59:59\"");
  EXPECT_EQ(value_of("BOOLEAN", "day_ = DATE '2024-02-29' AND day_ > '2024-2-1' AND time_ < TIME '08:00:00'", r),
            "true");
}

TEST(BytesAndCollections, AreReadByElementAndWritten) {
  const std::string r = R"({"x":"aGk=","a":[5,"6",null],"m":{"k":"v \"q\"\n","n":7}})";
  EXPECT_EQ(value_of("BYTES", "x", r), "\"aGk=\"");
  EXPECT_EQ(value_of("STRING", "CAST(x AS STRING)", r), "\"hi\"");
  EXPECT_EQ(value_of("ARRAY<BIGINT>", "a", r), "[5,6,null]");
  EXPECT_EQ(value_of("BIGINT", "a[2] + 1", r), "7");
  EXPECT_EQ(value_of("BIGINT", "a[i]", r), "null");
  EXPECT_EQ(value_of("BIGINT", "a[4]", r), "null");
  EXPECT_EQ(value_of("STRING", "m['k'] || m['n']", r), "\"v \\\"q\\\"\\n7\"");
  EXPECT_EQ(value_of("STRING", "m['none']", r), "null");
  EXPECT_EQ(value_of("BIGINT", "a[0]", r).substr(0, 6), "error:");
}

JobCore::Record with_key(std::optional<std::string_view> key, std::string_view value, WallMillis timestamp = 0) {
  JobCore::Record r{0, value};
  r.key = key, r.timestamp = timestamp;
  return r;
}

TEST(Metadata, ColumnsAndWatermarksRestOnTheRecord) {
  const std::string script =
      std::string(
          "CREATE TABLE t (v INT, at TIMESTAMP_LTZ(3) METADATA FROM 'timestamp', `offset` BIGINT METADATA "
          "VIRTUAL, p STRING METADATA FROM 'partition' VIRTUAL, topic STRING METADATA, WATERMARK FOR at AS at)") +
      kOptions + "'in'); CREATE TABLE o (e TIMESTAMP(3), p STRING, topic STRING, top BIGINT, n BIGINT)" + kOptions +
      "'out'); INSERT INTO o SELECT window_end, p, topic, MAX(`offset`), COUNT(v) FROM TABLE(TUMBLE(TABLE t, " +
      "DESCRIPTOR(at), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, p, topic";
  const char* v = "{\"v\":1}";
  EXPECT_EQ(rows_of(script, {with_key({}, v, 1000), with_key({}, v, 9000), with_key({}, v, 10'000)}),
            "{\"e\":\"1970-01-01 00:00:10\",\"p\":\"0\",\"topic\":\"in\",\"top\":1,\"n\":2}\n"
            "{\"e\":\"1970-01-01 00:00:20\",\"p\":\"0\",\"topic\":\"in\",\"top\":2,\"n\":1}\n");
}

TEST(Metadata, Errors) {
  auto error = [](const std::string& column) {
    std::string e = rows_of("CREATE TABLE t (" + column + ")" + kOptions + "'in');", std::vector<std::string>{});
    return e.substr(e.find(": ", 7) + 2);
  };
  EXPECT_EQ(error("x BIGINT METADATA FROM 'timestamp'"), "the metadata 'timestamp' is TIMESTAMP_LTZ(3), not BIGINT");
  EXPECT_EQ(error("x BIGINT METADATA").substr(0, 29), "records have no metadata 'x';");
  EXPECT_EQ(error("headers MAP<STRING, BIGINT> METADATA"),
            "the metadata 'headers' is MAP<STRING, BYTES>, not MAP<STRING, BIGINT>");
}

const std::string kCount = " FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY " +
                           std::string("window_start, window_end");
std::string keyed_job(const std::string& options, const std::string& sink_options = "'format'='json'") {
  return "CREATE TABLE t (k_id BIGINT, v STRING, et AS TO_TIMESTAMP_LTZ(0, 3), WATERMARK FOR et AS et) WITH "
         "('connector'='kafka','topic'='in','value.format'='json'," +
         options + "); CREATE TABLE o (id BIGINT, v STRING, n BIGINT) WITH ('connector'='kafka','topic'='out'," +
         sink_options + "); INSERT INTO o SELECT k_id, v, COUNT(*)" + kCount + ", k_id, v";
}

TEST(Key, IsReadByItsOwnFormat) {
  const std::string key =
      "'key.format'='json','key.fields'='k_id','key.fields-prefix'='k_','value.fields-include'="
      "'EXCEPT_KEY'";
  const char* v = "{\"v\":\"a\",\"k_id\":9}";
  EXPECT_EQ(rows_of(keyed_job(key), {with_key("{\"id\":7}", v), with_key({}, v), with_key("{}", v)}),
            "{\"id\":null,\"v\":\"a\",\"n\":1}\n{\"id\":7,\"v\":\"a\",\"n\":1}\n");
  EXPECT_EQ(rows_of(keyed_job(key), {with_key("x", v)}),
            "error: in/0/0: the key: the record is not a JSON object: it starts with neither { nor [");
  // Where the value has the column too, its own counts.
  EXPECT_EQ(rows_of(keyed_job("'key.format'='raw','key.fields'='k_id'"), {with_key("\0\0\0\0\0\0\0\7"sv, v)}),
            "{\"id\":9,\"v\":\"a\",\"n\":1}\n");
}

TEST(Key, IsWrittenByItsOwnFormat) {
  const std::string source = "'value.json.ignore-parse-errors'='true'";
  EXPECT_EQ(
      rows_of(keyed_job(source, "'format'='json','key.format'='raw','key.fields'='v'"), {R"({"k_id":1,"v":"a"})"}),
      "a {\"id\":1,\"v\":\"a\",\"n\":1}\n");
  EXPECT_EQ(rows_of(keyed_job(source,
                              "'format'='csv','key.format'='json','key.fields'='v;id','value.fields-include'="
                              "'EXCEPT_KEY'"),
                    {R"({"k_id":1,"v":"a"})"}),
            "{\"v\":\"a\",\"id\":1} 1\n");
}

}  // namespace table_test
}  // namespace weir::processor
