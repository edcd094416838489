#include "processor/sql/options/table_options.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

/// What a table with these options more than it needs becomes, or its error without the place.
Result<Table> table_with(std::vector<std::pair<std::string, std::string>> more) {
  std::vector<ast::Option> options = {
      {"connector", "kafka", {}, {}}, {"topic", "t", {}, {}}, {"format", "json", {}, {}}};
  for (auto& [key, value] : more) options.push_back({key, value, {}, {}});
  Table t;
  t.name = "t";
  TRY(apply_table_options({"t", {}}, options, t, kNewestDialect));
  return t;
}
std::string error_of(const std::string& key, const std::string& value) {
  auto t = table_with({{key, value}});
  return t ? "no error" : t.error().detail.substr(5);
}

TEST(TableOptions, TakeEffect) {
  auto t = table_with({{"scan.startup.mode", "timestamp"},
                       {"scan.startup.timestamp-millis", "12"},
                       {"scan.bounded.mode", "latest-offset"},
                       {"scan.topic-partition-discovery.interval", "10 s"},
                       {"scan.watermark.idle-timeout", "1 min"},
                       {"scan.delay", "5 min"},
                       {"json.timestamp-format.standard", "ISO-8601"},
                       {"json.encode.ignore-null-fields", "true"},
                       {"value.json.ignore-parse-errors", "TRUE"}});
  ASSERT_TRUE(t.ok()) << t.error().message();
  EXPECT_EQ(t->source.startup, StartupMode::timestamp);
  EXPECT_EQ(t->source.startup_timestamp_ms, 12);
  EXPECT_EQ(t->source.bounded, BoundedMode::latest);
  EXPECT_EQ(t->source.partition_discovery_ms, 10'000);
  EXPECT_EQ(t->source.idle_timeout_ms, 60'000);
  EXPECT_EQ(t->source.delay_ms, 300'000);
  EXPECT_EQ(std::get<JsonFormat>(t->format).timestamps, TimestampFormat::iso_8601);
  EXPECT_TRUE(std::get<JsonFormat>(t->format).ignore_null_fields);
  EXPECT_TRUE(std::get<JsonFormat>(t->format).ignore_parse_errors);
  EXPECT_EQ(table_with({})->source.partition_discovery_ms, 5000);
  EXPECT_EQ(table_with({{"scan.topic-partition-discovery.interval", "0"}})->source.partition_discovery_ms, 0);
}

TEST(TableOptions, OfTheConnectionAndOfDeliveryAreTaken) {
  for (auto [key, value] :
       std::vector<std::pair<const char*, const char*>>{{"properties.bootstrap.servers", "kafka:9092"},
                                                        {"properties.group.id", "g"},
                                                        {"properties.max.poll.records", "1"},
                                                        {"properties.zookeeper.connect", "z:2181"},
                                                        {"properties.sasl.mechanism", "PLAIN"},
                                                        {"properties.transaction.timeout.ms", "900000"},
                                                        {"sink.delivery-guarantee", "exactly-once"},
                                                        {"sink.transactional-id-prefix", "p"},
                                                        {"sink.partitioner", "default"},
                                                        {"value.fields-include", "ALL"},
                                                        {"json.decode.json-parser.enabled", "true"}})
    EXPECT_EQ(error_of(key, value), "no error") << key;
}

TEST(TableOptions, WithoutEffectAreRefusedWithTheReason) {
  EXPECT_EQ(error_of("properties.partitioner.class", "x.Y"),
            "option 'properties.partitioner.class' is not supported: a job reads and writes the log itself, without a "
            "Kafka client; 'sink.partitioner' says where rows go");
  for (const char* key : {"scan.bounded.timestamp-millis", "scan.watermark.emit.on-event.gap",
                          "csv.array-element-delimiter", "properties.isolation.level", "properties.interceptor.classes",
                          "properties.value.deserializer", "properties.auto.offset.reset"})
    EXPECT_NE(error_of(key, "1"), "no error") << key;
  EXPECT_EQ(error_of("sink.partitioner", "x.Y"),
            "'x.Y' is not a value of 'sink.partitioner'; it takes 'default', 'round-robin', 'fixed'");
}

TEST(TableOptions, AutoOffsetResetCountsWithoutAStartupMode) {
  const std::pair<std::string, std::string> latest{"properties.auto.offset.reset", "latest"};
  EXPECT_EQ(table_with({latest})->source.startup, StartupMode::latest);
  EXPECT_EQ(table_with({latest, {"scan.startup.mode", "earliest-offset"}})->source.startup, StartupMode::earliest);
}

TEST(TableOptions, FormatsOfKeyAndValueAreSeparate) {
  auto t = table_with({{"key.format", "csv"},
                       {"key.fields", "a;b"},
                       {"key.csv.field-delimiter", "|"},
                       {"key.csv.disable-quote-character", "true"},
                       {"value.json.timestamp-format.standard", "ISO-8601"},
                       {"value.fields-include", "EXCEPT_KEY"}});
  ASSERT_TRUE(t.ok()) << t.error().message();
  EXPECT_EQ(std::get<CsvFormat>(*t->key_format).delimiter, '|');
  EXPECT_FALSE(std::get<CsvFormat>(*t->key_format).quote);
  EXPECT_EQ(t->key_columns, (std::vector<std::string>{"a", "b"}));
  EXPECT_FALSE(t->value_has_key);
  EXPECT_EQ(std::get<JsonFormat>(t->format).timestamps, TimestampFormat::iso_8601);
  EXPECT_EQ(error_of("csv.null-literal", "x"), "option 'csv.null-literal' has no effect: the format is 'json'");
  EXPECT_EQ(error_of("key.json.ignore-parse-errors", "true"),
            "option 'key.json.ignore-parse-errors' has no effect: the format is not set");
  EXPECT_EQ(error_of("key.format", "json"), "'key.format' needs 'key.fields', the columns in the key");
  EXPECT_TRUE(error_of("key.format", "canal-json").starts_with("'canal-json' is not a value of 'key.format'"));
}

TEST(TableOptions, UnknownOnesNameTheNearest) {
  EXPECT_EQ(error_of("key.json.ignore-parse-error", "true"),
            "unknown option 'key.json.ignore-parse-error'; did you mean 'key.json.ignore-parse-errors'?");
  EXPECT_EQ(error_of("json.ignore-parse-error", "true"),
            "unknown option 'json.ignore-parse-error'; did you mean 'json.ignore-parse-errors'?");
  EXPECT_EQ(error_of("nothing.like.it", "true"), "unknown option 'nothing.like.it'");
}

TEST(TableOptions, ThatContradictOrLackEachOtherAreRefused) {
  auto error = [](std::vector<std::pair<std::string, std::string>> more) { return table_with(more).error().detail; };
  EXPECT_NE(error({{"json.ignore-parse-errors", "true"}, {"json.fail-on-missing-field", "true"}}).find("exclude"),
            std::string::npos);
  EXPECT_NE(error({{"scan.startup.mode", "timestamp"}}).find("needs 'scan.startup.timestamp-millis'"),
            std::string::npos);
}

const std::string kScript =
    "CREATE TABLE src (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
    "('connector'='kafka','topic'='in','format'='json');\n"
    "CREATE TABLE snk (n BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');\n";
std::string query(const std::string& sink, const std::string& source) {
  return "INSERT INTO " + sink + " SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE " + source +
         ", DESCRIPTOR(et), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end;\n";
}
std::string script_error(const std::string& script) {
  auto job = compile(kScript + script);
  return job ? "no error" : job.error().detail;
}

TEST(Hints, OverrideTheOptionsOfOneUse) {
  auto job = compile(kScript + query("snk /*+ OPTIONS('json.timestamp-format.standard'='ISO-8601') */ (n)",
                                     "src /*+ OPTIONS('scan.startup.mode'='latest-offset', 'topic'='in2') */"));
  ASSERT_TRUE(job.ok()) << job.error().message();
  EXPECT_EQ(job->inputs[0].table.source.startup, StartupMode::latest);
  EXPECT_EQ(job->inputs[0].table.topic, "in2");
  EXPECT_EQ(std::get<JsonFormat>(job->outputs[0].table.format).timestamps, TimestampFormat::iso_8601);
  // In a view, and with the table as it was beside it.
  job = compile(kScript + "CREATE TABLE snk2 (n BIGINT) WITH ('connector'='kafka','topic'='out2','format'='json');\n" +
                "CREATE VIEW v AS SELECT * FROM src /*+ OPTIONS('scan.startup.mode'='latest-offset') */ AS s;\n" +
                "EXECUTE STATEMENT SET BEGIN " + query("snk", "v") + query("snk2", "src") + " END;");
  ASSERT_TRUE(job.ok()) << job.error().message();
  ASSERT_EQ(job->inputs.size(), 2u);
  EXPECT_EQ(job->inputs[0].table.source.startup, StartupMode::latest);
  EXPECT_EQ(job->inputs[1].table.source.startup, StartupMode::earliest);
}

TEST(Hints, CanSwitchOffTheIdleTimeoutOfTheJob) {
  auto job = compile("SET 'table.exec.source.idle-timeout' = '1 s';" + kScript +
                     query("snk", "src /*+ OPTIONS('scan.watermark.idle-timeout'='0') */"));
  ASSERT_TRUE(job.ok()) << job.error().message();
  EXPECT_GT(job->inputs[0].table.source.idle_timeout_ms, int64_t{50} * 365 * 86'400'000);
}

TEST(Hints, AreCheckedAsOptionsAreAndSkippedBehindSelect) {
  EXPECT_EQ(script_error(query("snk /* a comment */", "src /* + another */")), "no error");
  EXPECT_EQ(script_error(query("snk", "src /*+ OPTIONS('scan.startup.mod'='x') */")),
            "3:73: unknown option 'scan.startup.mod'; did you mean 'scan.startup.mode'?");
  EXPECT_EQ(script_error(query("snk", "src /*+ OPTIONS('topic'='a', 'topic'='b') */")), "no error");
  EXPECT_EQ(script_error(query("snk", "src /*+ STATE_TTL('src'='1d') */")),
            "3:65: the hint `STATE_TTL` is not supported; OPTIONS('key' = 'value') is");
  EXPECT_EQ(script_error("INSERT INTO snk SELECT /*+ BROADCAST(src) */ 1 FROM src"), "no error");
  EXPECT_EQ(script_error("CREATE VIEW v AS SELECT * FROM src;\n" + query("snk", "v /*+ OPTIONS('topic'='a') */")),
            "4:71: `v` is a view; OPTIONS belong behind the table that it reads");
  EXPECT_NE(script_error(query("snk /*+ OPTIONS('topic'='a')", "src")).find("expected `*/` after the hint"),
            std::string::npos);
}

TEST(Durations, InFlinksSpelling) {
  EXPECT_EQ(parse_duration_ms("10 s"), 10'000);
  EXPECT_EQ(parse_duration_ms("500ms"), 500);
  EXPECT_EQ(parse_duration_ms("7"), 7);
  EXPECT_EQ(parse_duration_ms("2 h"), 7'200'000);
  EXPECT_EQ(parse_duration_ms("1 d"), 86'400'000);
  EXPECT_FALSE(parse_duration_ms("1 fortnight"));
  EXPECT_FALSE(parse_duration_ms("s"));
  EXPECT_EQ(parse_memory_bytes("64 mb"), 64 << 20);
  EXPECT_EQ(parse_memory_bytes("1 GiB"), 1 << 30);
  EXPECT_FALSE(parse_memory_bytes("1 xb"));
}

std::string outside_error(const std::string& columns, const std::string& options) {
  auto job = compile(
      "CREATE TABLE s (a STRING, b BIGINT) WITH ('connector' = 'kafka', 'topic' = 's', 'format' = 'json');"
      "\nCREATE TABLE o (" +
      columns + ") WITH (" + options + ");\nINSERT INTO o SELECT * FROM s;");
  return job ? "no error" : job.error().detail;
}

TEST(TableOptions, OfTablesOutsideTheCluster) {
  const std::string columns = "a STRING, b BIGINT", keyed = columns + ", PRIMARY KEY (a) NOT ENFORCED";
  const std::string redis = "'connector' = 'redis', 'url' = 'redis://r'";
  EXPECT_EQ(outside_error(keyed, redis), "no error");
  EXPECT_EQ(outside_error(columns, redis), "2:14: 'command' = 'HSET' needs PRIMARY KEY (…) NOT ENFORCED");
  EXPECT_EQ(outside_error(columns, redis + ", 'command' = 'XADD'"), "no error");
  EXPECT_EQ(outside_error(keyed, redis + ", 'command' = 'XADD'"),
            "2:14: PRIMARY KEY has no effect: rows cannot be replaced with 'command' = 'XADD'");
  EXPECT_EQ(outside_error(columns, redis + ", 'command' = 'GET'"),
            "2:99: 'GET' is not a value of 'command'; it takes 'HSET', 'SET', 'XADD', 'PUBLISH'");
  EXPECT_EQ(outside_error(keyed, redis + ", 'pasword-file' = 'f'"),
            "2:117: unknown option 'pasword-file' of 'connector' = 'redis'; did you mean 'password-file'?");
  EXPECT_EQ(outside_error(keyed, redis + ", 'password' = 'p'"), "no error");
  const std::string http = "'connector' = 'http', 'url' = 'http://h/'",
                    bad = ", 'errors.deadletterqueue.topic.name' = ";
  EXPECT_EQ(outside_error(columns, http + bad + "'e'"), "no error");
  EXPECT_EQ(outside_error(columns, http + ", 'errors.tolerance' = 'all'"), "no error");
  EXPECT_NE(outside_error(columns, http + bad + "'e', 'errors.tolerance' = 'none'").find("exclude each other"),
            std::string::npos);
  EXPECT_NE(outside_error(columns, http + bad + "'s'").find("the job would read what it writes"), std::string::npos);
  EXPECT_NE(outside_error(keyed, redis + ", 'errors.tolerance' = 'all'").find("unknown option"), std::string::npos);
  EXPECT_EQ(outside_error(columns, "'connector' = 'http'"), "2:14: table `o` needs 'url' = '…'");
}

TEST(TableOptions, TablesOutsideTheClusterCannotBeRead) {
  auto job = compile("CREATE TABLE o (a STRING) WITH ('connector' = 'http', 'url' = 'http://h');\nSELECT * FROM o;");
  ASSERT_FALSE(job.ok());
  EXPECT_EQ(job.error().detail, "2:15: `o` lies outside the cluster: a job can write to it, but not read it");
}

}  // namespace
}  // namespace weir::processor
