// What tests/sql cannot state: null keys and values, bytes that are not UTF-8, metadata of change events, printed rows.
#include <gtest/gtest.h>

#include "base/text/utf8.h"
#include "base/util/rng.h"
#include "processor/formats/schema_source.h"
#include "processor/sql/stored_script.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using RecordTexts = std::vector<std::string>;
using MaybeBytes = std::optional<std::string>;

/// Gives a job one key and value after the other. The result has "KEY VALUE" for each record that it writes, or its
/// error.
RecordTexts written_by(Result<CompiledJob> job, const std::vector<std::pair<MaybeBytes, MaybeBytes>>& records) {
  if (!job) return {job.error().detail.substr(job.error().detail.find(' ') + 1)};
  JobCore core(std::make_shared<const CompiledJob>(std::move(*job)));
  core.set_partitions(0, {PartitionProgress{}});
  RecordTexts out;
  Offset offset = 0;
  for (const auto& [key, value] : records) {
    const std::string bytes = value.value_or("");
    if (const Status s = core.add_records(0, 0, {{offset++, bytes, !value, key}}); !s) return {s.error().detail};
    for (const OutputRow& row : core.take_output())
      out.push_back((row.key ? *row.key + " " : "") + (row.deletes ? "(null)" : row.value));
  }
  return out;
}

RecordTexts written_for(const std::string& script, const RecordTexts& values) {
  std::vector<std::pair<MaybeBytes, MaybeBytes>> records;
  records.reserve(values.size());
  for (const std::string& value : values) records.emplace_back(std::nullopt, value);
  return written_by(compile(script), records);
}

std::string topic_table(const std::string& name, const std::string& columns, const std::string& format,
                        const std::string& more = "", const std::string& connector = "kafka") {
  return "CREATE TABLE " + name + " (" + columns + ") WITH ('connector'='" + connector + "','topic'='" + name +
         "','value.format'='" + format + "'" + more + ");\n";
}

constexpr const char* kKeyAndValue = "k STRING, v STRING";
constexpr const char* kRawKey = ",'key.format'='raw','key.fields'='k','value.fields-include'='EXCEPT_KEY'";
constexpr const char* kCopyAll = "INSERT INTO o SELECT * FROM t";

TEST(NullRecords, AreRowsOnlyInTheRawFormat) {
  auto read = [](const std::string& format) {
    return written_by(compile(topic_table("t", kKeyAndValue, format, kRawKey) + sink_table(kKeyAndValue) + kCopyAll),
                      {{"a", std::nullopt}, {std::nullopt, std::nullopt}});
  };
  EXPECT_EQ(read("raw"), (RecordTexts{R"({"k":"a","v":null})", R"({"k":null,"v":null})"}));
  EXPECT_EQ(written_by(compile(topic_table("t", kKeyAndValue, "debezium-json") +
                               topic_table("o", kKeyAndValue, "canal-json") + kCopyAll),
                       {{"a", std::nullopt}}),
            RecordTexts{});
  for (const char* format : {"json", "csv", "avro"}) EXPECT_EQ(read(format), RecordTexts{}) << format;
}

TEST(NullRecords, AreWrittenForNullInTheRawFormat) {
  EXPECT_EQ(
      written_for(topic_table("t", kKeyAndValue, "json") + topic_table("o", kKeyAndValue, "raw", kRawKey) + kCopyAll,
                  {R"({"v":"1"})", R"({"k":"a"})", R"({"k":"","v":""})"}),
      (RecordTexts{"1", "a (null)", " "}));
}

TEST(BinaryFormats, WriteTheSameNaNOnEveryProcessor) {
  for (const char* format : {"raw", "avro"}) {
    for (const std::string type : {"FLOAT", "DOUBLE"}) {
      const auto written = [&](const std::string& value) {
        return written_for(topic_table("t", "x " + type, "json") + topic_table("o", "x " + type, format) +
                               "INSERT INTO o SELECT " + value + " FROM t",
                           {R"({"x":"Infinity"})"});
      };
      EXPECT_EQ(written("x - x"), written("-(x - x)")) << format << type;
      EXPECT_NE(written("x"), written("-x")) << format << type;
    }
  }
}

TEST(NullRecords, DeleteInAnUpsertTable) {
  const std::string tables = topic_table("t", "id INT, k STRING, v STRING", "json") +
                             topic_table("o", "k STRING, v STRING, PRIMARY KEY (k) NOT ENFORCED", "raw",
                                         ",'key.format'='raw','value.fields-include'='EXCEPT_KEY'", "upsert-kafka");
  EXPECT_EQ(written_for(tables + "INSERT INTO o SELECT k, v FROM t", {R"({"k":"a","v":"1"})", R"({"k":"a"})"}),
            (RecordTexts{"a 1", "a (null)"}));
  // The row that is left of several with one key has a NULL.
  EXPECT_EQ(written_for(tables + "INSERT INTO o SELECT MAX(k), MAX(v) FROM t GROUP BY id",
                        {R"({"id":1,"k":"a"})", R"({"id":2,"k":"a","v":""})", R"({"id":2,"k":"b"})"}),
            (RecordTexts{"a (null)", "a ", "a (null)", "b "}));
}

TEST(BytesThatAreNoUtf8, BecomeReplacementCharactersInJson) {
  EXPECT_EQ(written_for(topic_table("t", "v STRING", "raw") + sink_table("v STRING, a ARRAY<STRING>") +
                            "INSERT INTO o SELECT v, ARRAY[v] FROM t",
                        {"K\xF6ln \"ö\" \xE2\x82"}),
            RecordTexts{R"({"v":"K�ln \"ö\" �","a":["K�ln \"ö\" �"]})"});
}

TEST(BytesThatAreNoUtf8, NeverReachJsonThroughFunctions) {
  SplitMix64 random(1);
  RecordTexts records(200);
  for (std::string& record : records)
    for (uint64_t n = random.below(8); n > 0; --n) record += "a\"\x80\xBF\xC3\xE2\xED\xF0\xFF"[random.below(9)];
  const RecordTexts rows = written_for(
      topic_table("t", "b BYTES", "raw") + sink_table("s STRING, r STRING, m MAP<STRING, STRING>, j STRING") +
          "INSERT INTO o SELECT s, REVERSE(s), MAP[s, s], JSON_STRING(s) FROM (SELECT CAST(b AS STRING) AS s FROM t)",
      records);
  ASSERT_EQ(rows.size(), records.size()) << rows[0];
  for (const std::string& row : rows) EXPECT_EQ(find_invalid_utf8(row), std::string::npos) << row;
}

const std::string kPrinted = "CREATE TABLE o (k STRING, n BIGINT) WITH ('connector'='print');\n";

TEST(PrintedRows, TellWhatChanges) {
  EXPECT_EQ(written_for(topic_table("t", "k STRING", "raw") + kPrinted +
                            "INSERT INTO o SELECT k, COUNT(*) FROM t GROUP BY k HAVING COUNT(*) < 9",
                        {"a", "a"}),
            (RecordTexts{"o> +I[a, 1]", "o> -U[a, 1]", "o> +U[a, 2]"}));
  EXPECT_EQ(written_for(topic_table("t", "k STRING, n BIGINT", "debezium-json") + kPrinted + kCopyAll,
                        {R"({"op":"c","after":{"k":"a"}})", R"({"op":"d","before":{"k":"a"}})"}),
            (RecordTexts{"o> +I[a, null]", "o> -D[a, null]"}));
}

TEST(PrintedRows, AreOneLineWithoutControlCharacters) {
  EXPECT_EQ(
      written_for(
          topic_table("t", "k STRING", "raw") +
              "CREATE TABLE o (k STRING, r ROW<t TIMESTAMP(3), d DECIMAL(5, 1)>) WITH ('connector'='print',"
              "'print-identifier'='a\nb'); INSERT INTO o SELECT k, ROW(TIMESTAMP '2024-05-06 07:08:09', 100) FROM t",
          {"ö\x1B[2J\r\n\xC2\x9B\xFF"}),
      RecordTexts{R"(a\nb> +I[ö\u001B[2J\u000D\n\u009B�, +I[2024-05-06T07:08:09, 100.0]])"});
}

TEST(PrintedRows, KnowTheWatermarkBesideTheProcessingTime) {
  EXPECT_EQ(written_for(topic_table("t", "et TIMESTAMP(3), pt AS PROCTIME(), WATERMARK FOR et AS et", "json") +
                            "CREATE TABLE o (pt TIMESTAMP_LTZ(3), w TIMESTAMP(3)) WITH ('connector'='print'); INSERT "
                            "INTO o SELECT pt, CURRENT_WATERMARK(et) FROM t WHERE et <= CURRENT_WATERMARK(et)",
                        {R"({"et":"2024-01-02 00:00:00"})", R"({"et":"2024-01-01 00:00:00"})"}),
            RecordTexts{"o> +I[1970-01-01T00:00:00Z, 2024-01-02T00:00:00]"});
}

TEST(Blackhole, TakesRowsThatChangeAndTheProcessingTime) {
  const std::string tables = topic_table("t", "k STRING, pt AS PROCTIME()", "raw") +
                             "CREATE TABLE o (k STRING, n BIGINT) WITH ('connector'='blackhole');"
                             "CREATE TABLE p (k STRING, pt TIMESTAMP_LTZ(3)) WITH ('connector'='blackhole');";
  EXPECT_EQ(written_for(tables + "INSERT INTO o SELECT k, COUNT(*) FROM t GROUP BY k", {"a", "a"}),
            (RecordTexts{R"({"k":"a","n":1})", R"({"k":"a","n":2})"}));
  EXPECT_EQ(written_for(tables + "INSERT INTO p SELECT * FROM t", {"a"}),
            RecordTexts{R"({"k":"a","pt":"1970-01-01 00:00:00Z"})"});
}

TEST(ChangeEvents, GiveTheirMetadataAndTakeBackTheRowThatCame) {
  const std::string script = topic_table("t",
                                         "k STRING, t TIMESTAMP(3) METADATA FROM 'value.source.timestamp', db STRING "
                                         "METADATA FROM 'value.source.database'",
                                         "debezium-json") +
                             "CREATE TABLE o (k STRING, t TIMESTAMP(3), db STRING) WITH ('connector'='print');" +
                             kCopyAll;
  EXPECT_EQ(written_for(script, {R"({"op":"c","after":{"k":"a"},"source":{"db":"shop","ts_ms":1000}})",
                                 R"({"op":"u","before":{"k":"a"},"after":{"k":"b"}})"}),
            (RecordTexts{"o> +I[a, 1970-01-01T00:00:01, shop]", "o> -U[a, 1970-01-01T00:00:01, shop]",
                         "o> +U[b, null, null]"}));
}

TEST(ChangeEvents, WithAKeyMayRepeatAndMayChangeIt) {
  const std::string insert = R"({"op":"c","after":{"k":"a","n":1}})";
  EXPECT_EQ(written_for(topic_table("t", "k STRING, n BIGINT, PRIMARY KEY (k) NOT ENFORCED", "debezium-json") +
                            kPrinted + kCopyAll,
                        {insert, insert, R"({"op":"u","before":{"k":"a","n":1},"after":{"k":"b","n":1}})"}),
            (RecordTexts{"o> +I[a, 1]", "o> -D[a, 1]", "o> +I[b, 1]"}));
}

TEST(ChangeEvents, ErrorsSayWhatToDo) {
  const std::string source = topic_table("t", "k STRING, n BIGINT", "debezium-json");
  auto error = [&](const std::string& record) { return written_for(source + kPrinted + kCopyAll, {record})[0]; };
  EXPECT_NE(error(R"({"op":"t"})").find("truncated"), std::string::npos);
  EXPECT_EQ(error(R"({"op":"u","before":null,"after":{}})"),
            "t/0/0: the change event has no row in `before`; a table of PostgreSQL needs REPLICA IDENTITY FULL, or "
            "declare its PRIMARY KEY here");
  EXPECT_EQ(error(R"({"op":"u","before":{},"after":{"n":"x"}})"), "t/0/0: field `n` is not a valid BIGINT: \"x\"");
  auto refusal = [&](const std::string& option) {
    return written_for(source + topic_table("o", "k STRING, n BIGINT", "debezium-json", option) + kCopyAll, {}).at(0);
  };
  EXPECT_EQ(refusal(",'debezium-json.schema-include'='true'"),
            "change events are written without a schema; remove 'debezium-json.schema-include'");
  EXPECT_NE(refusal(",'sink.delivery-guarantee'='exactly-once'").find("may come again"), std::string::npos);
}

/// An event as Debezium writes it by default, with one column `v`.
std::string event_with_schema(const std::string& type, const std::string& value) {
  return R"({"schema":{"type":"struct","fields":[{"type":"struct","fields":[{)" + type +
         R"(,"field":"v"}],"field":"after"}]},"payload":{"before":null,"after":{"v":)" + value + R"(},"op":"c"}})";
}

std::string printing_events(const std::string& type) {
  return topic_table("t", "v " + type, "debezium-json") + "CREATE TABLE o (v " + type +
         ") WITH ('connector'='print');" + kCopyAll;
}

std::string connect_decimal_type(const std::string& scale) {
  return R"("type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":")" + scale + R"("})";
}

TEST(Debezium, LogicalTypesFollowTheSchemaOfTheRecord) {
  const auto time = [](const std::string& type, const char* name) {
    return R"("type":")" + type + R"(","name":"io.debezium.time.)" + name + '"';
  };
  const std::string cases[][4] = {
      {"DECIMAL(10, 2)", connect_decimal_type("2"), R"("+DE=")", "-19.99"},
      {"DECIMAL(10, 2)", connect_decimal_type("2"), "1.25", "1.25"},
      {"BIGINT", connect_decimal_type("0"), R"("1234")", "-2658824"},
      {"DECIMAL(9, 3)", R"("name":"io.debezium.data.VariableScaleDecimal")", R"({"scale":20,"value":"Ac6Xyg8hBVVV"})",
       "0.333"},
      {"DATE", time("int32", "Date"), "-1", "1969-12-31"},
      {"DATE", time("string", "IsoDate"), R"("2024-03-05Z")", "2024-03-05"},
      {"ARRAY<DATE>", R"("items":{)" + time("int32", "Date") + "}", "[19782, null]", R"(["2024-02-29",null])"},
      {"TIME(3)", time("int64", "MicroTime"), "36672500000", "10:11:12.5"},
      {"TIME(0)", time("string", "ZonedTime"), R"("01:00:00+02:00")", "23:00:00"},
      {"TIMESTAMP(6)", time("int64", "MicroTimestamp"), "-1", "1969-12-31T23:59:59.999999"},
      {"TIMESTAMP(3)", time("int64", "MicroTimestamp"), "9223372036854775807", "null"},
      {"BIGINT", time("int64", "MicroTimestamp"), "5", "5"},
      {"TIMESTAMP_LTZ(3)", time("string", "ZonedTimestamp"), R"("2024-03-05T08:11:12.500000Z")",
       "2024-03-05T08:11:12.5Z"},
      {"BOOLEAN", R"("type":"int16")", "1", "true"}};
  EXPECT_TRUE(
      written_for(printing_events("DATE"), {event_with_schema(time("int32", "Date"), "9000000")})[0].starts_with(
          "t/0/0: "));
  SplitMix64 random(3);
  for (const auto& [column, type, value, printed] : cases) {
    const std::string event = event_with_schema(type, value);
    EXPECT_EQ(written_for(printing_events(column), {event, event}), RecordTexts(2, "o> +I[" + printed + "]"));
    for (int round = 0; round < 10; ++round) {
      std::string damaged = event;
      damaged.replace(random.below(damaged.size()), random.below(3), random.below(2), "{}[],:\"9"[random.below(8)]);
      EXPECT_LE(written_for(printing_events(column), {event, damaged}).size(), 2U);
    }
  }
}

TEST(Debezium, SchemasMayTakeTurns) {
  RecordTexts events, rows;
  for (size_t i = 0; i < 60; ++i) {
    const size_t zeros = i % 2 == 0 ? 0 : i / 2;
    events.push_back(event_with_schema(connect_decimal_type("-" + std::to_string(zeros)), R"("AQ==")"));
    rows.push_back("o> +I[1" + std::string(zeros, '0') + "]");
  }
  EXPECT_EQ(written_for(printing_events("DECIMAL(38, 0)"), events), rows);
}

TEST(Debezium, AJobOfAnOlderReleaseSkipsWhatItSkipped) {
  const std::string script = topic_table("t", "k STRING, n BIGINT, PRIMARY KEY (k) NOT ENFORCED", "debezium-json",
                                         ",'debezium-json.ignore-parse-errors'='true'") +
                             kPrinted + kCopyAll;
  EXPECT_EQ(written_by(compile(script, Dialect::v0_2),
                       {{{}, R"({"op":"u","after":{"k":"a"}})"}, {{}, event_with_schema(R"("type":"int32")", "1")}}),
            RecordTexts());
}

std::string copying_events(const std::string& where) {
  const std::string columns = "k INT, n INT, s STRING, PRIMARY KEY (k) NOT ENFORCED";
  return topic_table("t", columns, "debezium-json") +
         topic_table("o", columns, "csv", ",'key.format'='csv'", "upsert-kafka") + kCopyAll + where;
}

TEST(Debezium, TheKeyFindsTheOldRowEvenIfTheJobHasNotSeenIt) {
  EXPECT_EQ(written_for(copying_events(" WHERE n > 1"),
                        {R"({"op":"u","after":{"k":1,"n":2,"s":"a"}})", R"({"op":"u","after":{"k":1,"n":1,"s":"a"}})",
                         R"({"op":"u","after":{"k":2,"n":1,"s":"a"}})", R"({"op":"d","before":{"k":3,"n":0,"s":""}})",
                         R"({"op":"c","after":{"k":4,"n":1,"s":"a"}})", R"({"op":"m"})"}),
            (RecordTexts{"1 1,2,a", "1 (null)", "2 (null)", "3 (null)"}));
}

TEST(Debezium, APlaceholderIsNeverWritten) {
  const std::string insert = R"({"op":"c","after":{"k":1,"n":2,"s":"large"}})";
  const std::string update = R"({"op":"u","after":{"k":1,"n":3,"s":"__debezium_unavailable_value"}})";
  EXPECT_EQ(written_for(copying_events(" WHERE n > 1"), {insert, update}).back(), "1 1,3,large");
  EXPECT_NE(written_for(copying_events(" WHERE n > 1"), {update})[0].find("REPLICA IDENTITY"), std::string::npos);
  EXPECT_NE(written_for(copying_events(""), {insert, update})[0].find("cdc-events-duplicate"), std::string::npos);
  EXPECT_EQ(written_for("SET 'table.exec.source.cdc-events-duplicate' = 'true';" + copying_events(""), {insert, update})
                .back(),
            "1 1,3,large");
}

TEST(RegistryFormats, CompileWithoutARegistryAndQuoteNoSecret) {
  const auto refusal = [](const std::string& option, const std::string& value) {
    const auto job = compile(
        topic_table("t", kKeyAndValue, "protobuf") +
        topic_table("o", kKeyAndValue, "avro-confluent", ",'value.avro-confluent." + option + "'='" + value + "'") +
        kCopyAll);
    return job ? "" : job.error().detail;
  };
  for (const char* option :
       {"subject", "basic-auth.user-info", "bearer-auth.token", "ssl.keystore.password", "properties.any"})
    EXPECT_EQ(refusal(option, "***"), "");
  EXPECT_EQ(refusal("schema-registry.url", "https://a:***@one,http://two:8081"), "");
  for (const char* option : {"url", "ulr", "properties", "ssl.truststore.location"}) {
    EXPECT_NE(refusal(option, "a:hush@b.jks"), "");
    EXPECT_EQ(refusal(option, "a:hush@b.jks").find("hush"), std::string::npos);
  }
  EXPECT_NE(refusal("schema", "{").find("not a valid schema"), std::string::npos);
}

TEST(RegistryFormats, KeptEventsMayHoldLineBreaks) {
  struct LineBreakId : SchemaSource {
    Result<schema::SchemaPtr> by_id(schema::SchemaId) override { return ErrorCode::not_found; }
    std::vector<schema::Registry::Entry> versions(bool) override { return {}; }
    Result<schema::SchemaId> id_of(schema::Kind, const std::string&) override { return 10; }
  };
  const auto written = [&](const std::string& key) {
    auto job = compile(topic_table("t", "k INT, n INT, PRIMARY KEY (k) NOT ENFORCED", "debezium-json") +
                       topic_table("o", "k INT NOT NULL, n INT NOT NULL, PRIMARY KEY (" + key + ") NOT ENFORCED",
                                   "debezium-avro-confluent") +
                       kCopyAll);
    if (job) registry_of(job->outputs[0].table.format)->source = std::make_shared<LineBreakId>();
    return written_by(job, {{{}, R"({"op":"c","after":{"k":5,"n":5}})"}, {{}, R"({"op":"d","before":{"k":5,"n":5}})"}});
  };
  EXPECT_EQ(written("n").size(), 2U);
  EXPECT_EQ(written("n"), written("k"));
}

TEST(ChangeEvents, ADamagedOneGivesAllOfItsRowsOrNone) {
  const std::string event = R"({"type":"UPDATE","data":[{"k":"a","n":"2"},{"k":"b"}],"old":[{"n":1},{"k":null}]})";
  const auto job = compile(topic_table("t", "k STRING, n BIGINT", "canal-json") + kPrinted + kCopyAll);
  ASSERT_TRUE(job.ok());
  SplitMix64 random(2);
  for (int round = 0; round < 150; ++round) {
    std::string damaged = event;
    damaged.replace(random.below(damaged.size()), random.below(3), random.below(2), "{}[],:\"x"[random.below(8)]);
    const RecordTexts rows = written_by(*job, {{std::nullopt, damaged}});
    EXPECT_TRUE(rows.size() == 4 || rows.at(0).starts_with("t/0/0: ")) << damaged;
  }
}

TEST(NotNull, FailsANewJobButNotOneThatAReleaseStored) {
  const std::string script = topic_table("t", "k STRING", "json") + sink_table("k STRING NOT NULL") + kCopyAll;
  EXPECT_EQ(written_for(script, {"{}"})[0],
            "t/0/0: column `k` is NOT NULL or in the PRIMARY KEY, and the query gives NULL; SET "
            "'table.exec.sink.not-null-enforcer' = 'DROP' leaves such rows out");
  EXPECT_EQ(written_by(compile_stored(script), {{std::nullopt, "{}"}}), RecordTexts{R"({"k":null})"});
  EXPECT_EQ(compile_stored(script)->warnings.size(), 1U);
}

TEST(TableHints, KeepThePrimaryKey) {
  const std::string columns = "k STRING, v STRING, PRIMARY KEY (k) NOT ENFORCED", key = ",'key.format'='raw'";
  const std::string hint = " /*+ OPTIONS('json.ignore-parse-errors'='true') */ ";
  EXPECT_EQ(written_by(compile(topic_table("t", columns, "json", key, "upsert-kafka") +
                               topic_table("o", columns, "json", key, "upsert-kafka") + "INSERT INTO o" + hint +
                               "SELECT * FROM t" + hint),
                       {{"a", "{}"}, {"b", "{}"}, {"a", std::nullopt}}),
            (RecordTexts{R"(a {"k":"a","v":null})", R"(b {"k":"b","v":null})", "a (null)"}));
}

}  // namespace
}  // namespace weir::processor
