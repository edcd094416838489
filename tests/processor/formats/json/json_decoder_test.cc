#include "processor/formats/json/json_decoder.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "processor/formats/tables/table_reader.h"
#include "processor/formats/tables/table_writer.h"

namespace weir::processor {
namespace {

using Outcome = JsonDecoder::Outcome;

Table table_of(std::vector<TableColumn> columns) {
  Table t;
  t.name = "t";
  t.columns = std::move(columns);
  return t;
}

/// The rows of a record as JSON, one behind the other; "none" when it gives none, "error: …" when it fails.
std::string rows_of(const Table& table, std::string_view record) {
  std::vector<int> all;
  for (size_t c = 0; c < table.columns.size(); ++c) all.push_back(static_cast<int>(c));
  TableReader decoder(table, all);
  TableWriter writer(table);
  std::string out;
  Outcome outcome = decoder.decode(record, record.size(), 5);
  while (outcome == Outcome::decoded) {
    writer.append(out, decoder.columns(), 5);
    if (!decoder.has_more()) return out;
    outcome = decoder.decode_next(5);
  }
  return outcome == Outcome::failed ? "error: " + decoder.failure() : "none";
}

/// The column `v` of one type after {"v": value}, as JSON; "error" when that ends a job.
std::string as(Type type, const std::string& value, bool ignore_errors = false) {
  Table t = table_of({{"v", type, nullptr}, {"other", kString, nullptr}});
  std::get<JsonFormat>(t.format).ignore_parse_errors = ignore_errors;
  std::string row = rows_of(t, "{\"v\":" + value + "}");
  if (row.substr(0, 6) == "error:") return "error";
  EXPECT_EQ(row.substr(0, 5), "{\"v\":") << row;
  return row.substr(5, row.size() - 5 - std::string(",\"other\":null}").size());
}

constexpr Type kTiny{TypeKind::tinyint}, kSmall{TypeKind::smallint}, kFloat{TypeKind::float_};

TEST(JsonDecoder, EachFormAsEachType) {
  struct Row {
    const char* value;
    std::vector<const char*> as;  // TINYINT, SMALLINT, INT, BIGINT, FLOAT, DOUBLE, BOOLEAN, STRING
  };
  const char* e = "error";
  const std::vector<Type> types = {kTiny, kSmall, kInt, kBigint, kFloat, kDouble, kBoolean, kString};
  for (const Row& r : std::vector<Row>{
           {"7", {"7", "7", "7", "7", "7.0", "7.0", "false", "\"7\""}},
           {"-128", {"-128", "-128", "-128", "-128", "-128.0", "-128.0", "false", "\"-128\""}},
           {"128", {e, "128", "128", "128", "128.0", "128.0", "false", "\"128\""}},
           {"32768", {e, e, "32768", "32768", "32768.0", "32768.0", "false", "\"32768\""}},
           {"2147483648", {e, e, e, "2147483648", "", "2.147483648E9", "false", "\"2147483648\""}},
           {"9223372036854775807",
            {e, e, e, "9223372036854775807", "9.223372E18", "9.223372036854776E18", "false",
             "\"9223372036854775807\""}},
           {"9223372036854775808",
            {e, e, e, e, "9.223372E18", "9.223372036854776E18", "false", "\"9223372036854775808\""}},
           {"327267367867168100000", {e, e, e, e, "", "3.272673678671681E20", "false", "\"327267367867168100000\""}},
           {"5.9", {e, e, "5", "5", "5.9", "5.9", "false", "\"5.9\""}},
           {"-5.9", {e, e, "-5", "-5", "-5.9", "-5.9", "false", "\"-5.9\""}},
           {"1e3", {e, e, "1000", "1000", "1000.0", "1000.0", "false", "\"1e3\""}},
           {"1.0", {e, e, "1", "1", "1.0", "1.0", "false", "\"1.0\""}},
           {"2147483647.5", {e, e, e, "2147483647", "", "2.1474836475E9", "false", "\"2147483647.5\""}},
           {"9223372036854775808.0",
            {e, e, e, "9223372036854775807", "9.223372E18", "9.223372036854776E18", "false",
             "\"9223372036854775808.0\""}},
           {"1E400", {e, e, e, e, "\"Infinity\"", "\"Infinity\"", "false", "\"1E400\""}},
           {"true", {e, e, e, e, e, e, "true", "\"true\""}},
           {"false", {e, e, e, e, e, e, "false", "\"false\""}},
           {"null", {"null", "null", "null", "null", "null", "null", "null", "null"}},
           {"\" 12 \"", {"12", "12", "12", "12", "12.0", "12.0", "false", "\" 12 \""}},
           {"\"+12\"", {"12", "12", "12", "12", "12.0", "12.0", "false", "\"+12\""}},
           {"\"5.9\"", {e, e, e, e, "5.9", "5.9", "false", "\"5.9\""}},
           {"\"NaN\"", {e, e, e, e, "\"NaN\"", "\"NaN\"", "false", "\"NaN\""}},
           {"\"\"", {e, e, e, e, e, e, "false", "\"\""}},
           {"\"abc\"", {e, e, e, e, e, e, "false", "\"abc\""}},
           {"\" TRUE \"", {e, e, e, e, e, e, "true", "\" TRUE \""}},
           {"\"yes\"", {e, e, e, e, e, e, "false", "\"yes\""}},
           {"{\"a\": [1, 2.50]}", {e, e, e, e, e, e, e, "\"{\\\"a\\\":[1,2.5]}\""}},
           {"[ ]", {e, e, e, e, e, e, e, "\"[]\""}}}) {
    for (size_t t = 0; t < types.size(); ++t) {
      std::string want = r.as[t];
      if (want.empty()) continue;  // Java's last digits of such a number depend on its version
      EXPECT_EQ(as(types[t], r.value), want) << r.value << " as " << type_name(types[t]);
      EXPECT_EQ(as(types[t], r.value, true), want == e ? "null" : want) << r.value << " as " << type_name(types[t]);
    }
  }
}

TEST(JsonDecoder, TimesAreStringsOfTheTablesFormat) {
  EXPECT_EQ(as(kTimestamp3, "\"2024-05-06 07:08:09.5\""), "\"2024-05-06 07:08:09.5\"");
  EXPECT_EQ(as(kTimestampLtz3, "\"2024-05-06 07:08:09Z\""), "\"2024-05-06 07:08:09Z\"");
  EXPECT_EQ(as({TypeKind::timestamp, 0}, "\"2024-05-06 07:08:09.5\""), "\"2024-05-06 07:08:09\"");
  for (const char* bad : {"1715000000000", "\"2024-05-06T07:08:09\"", "\"2024-05-06\"", "true", "{}"})
    EXPECT_EQ(as(kTimestamp3, bad), "error") << bad;
  Table iso = table_of({{"v", kTimestamp3, nullptr}, {"z", kTimestampLtz3, nullptr}});
  std::get<JsonFormat>(iso.format).timestamps = TimestampFormat::iso_8601;
  EXPECT_EQ(rows_of(iso, R"({"v":"2024-05-06T07:08","z":"2024-05-06T07:08Z"})"),
            R"({"v":"2024-05-06T07:08:00","z":"2024-05-06T07:08:00Z"})");
  EXPECT_EQ(rows_of(iso, R"({"v":"2024-05-06 07:08:09"})").substr(0, 6), "error:");
}

const Table kTwo = table_of({{"k", kString, nullptr}, {"n", kBigint, nullptr}});
Table ignoring(Table t) {
  std::get<JsonFormat>(t.format).ignore_parse_errors = true;
  return t;
}

TEST(JsonDecoder, ATimeIsReadTheSameWhateverCameBeforeIt) {
  for (Type type : {kTimestamp3, kTimestampLtz3, Type{TypeKind::timestamp, 1}}) {
    const Table table = table_of({{"t", type, nullptr}});
    std::vector<std::string> records;
    for (const char* minute : {"2024-02-29 23:59", "2024-02-29 24:00", "2024-02-30 23:59", "1969-12-31 23:59"})
      for (const char* rest : {":00.000", ":59.999", ":60.000", ":07.25", ":07.2500", ":0a.000", ":07,250", ".07:250"})
        for (const char* zone : {"", "Z", "Y"})
          records.push_back(std::string("{\"t\":\"") + minute + rest + zone + "\"}");
    TableReader decoder(table, {0});
    for (const std::string& first : records) {
      for (const std::string& second : records) {
        if (first.compare(0, 22, second, 0, 22) != 0) continue;  // of another minute
        (void)decoder.decode(first, first.size(), 0);
        std::string row;
        if (decoder.decode(second, second.size(), 0) == Outcome::decoded)
          TableWriter(table).append(row, decoder.columns(), 0);
        else
          row = "error: " + decoder.failure();
        ASSERT_EQ(row, rows_of(table, second)) << "after " << first;
      }
    }
  }
}

TEST(JsonDecoder, ARunEndsBeforeTheFirstRecordThatIsNotSimplyOneRow) {
  const Table table = table_of({{"n", kBigint, nullptr}});
  for (const char* unusual : {"", "[{\"n\":3}]", "{\"n\":\"x\"}", "{\"n\":3"}) {
    const std::string bytes = std::string("{\"n\":1}{}") + unusual + "{\"n\":4}";
    const std::string_view all = bytes;
    const std::vector values = {all.substr(0, 7), all.substr(7, 2), all.substr(9, std::strlen(unusual)),
                                all.substr(all.size() - 7)};
    TableReader decoder(table, {0});
    ASSERT_EQ(decoder.decode_run(values, all.data() + all.size(), 10), 2u) << unusual;
    EXPECT_EQ(decoder.columns()[0]->ints[10], 1);
    EXPECT_TRUE(decoder.columns()[0]->null[11]);
  }
}

TEST(JsonDecoder, TakesWhatJacksonTakes) {
  EXPECT_EQ(rows_of(kTwo, "{\"k\":\"x\ty\",\"n\":1}"), R"({"k":"x\ty","n":1})");
  EXPECT_EQ(rows_of(kTwo, "{\"other\":\"x\ny\",\"k\":\"z\"}"), R"({"k":"z","n":null})");
  EXPECT_EQ(rows_of(kTwo, R"({"k":"\ud83d"})"), R"({"k":"?","n":null})");
  EXPECT_EQ(rows_of(kTwo, "\xEF\xBB\xBF{\"n\":1}"), R"({"k":null,"n":1})");
  EXPECT_EQ(rows_of(kTwo, "{\"huge\":327267367867168100000,\"n\":1}"), R"({"k":null,"n":1})");
  EXPECT_EQ(rows_of(kTwo, R"({"\u006b":"escaped"})"), R"({"k":"escaped","n":null})");
  for (const char* behind : {" ", "\r\n", " rest", "{\"n\":2}", "\n{\"k\":\"b\",\"n\":2}", "}", "\"", "\xff", "\x01"})
    EXPECT_EQ(rows_of(kTwo, R"({"k":"a","n":1})" + std::string(behind)), R"({"k":"a","n":1})") << behind;
}

TEST(JsonDecoder, BrokenRecordsEndTheJobOrAreSkippedWhole) {
  for (const char* broken : {"nope", "7", "null", "\"x\"", R"({"n":1)", R"({"n" 1})", R"({"n":1,})", R"({"n":007})",
                             R"({"n":1 2})", "{\"k\":\"\xff\"}", R"({"n":1,"k":})", "[1", R"([{"n":1},{"n":])"}) {
    EXPECT_EQ(rows_of(kTwo, broken).substr(0, 40), "error: the record is not a JSON object: ") << broken;
    EXPECT_EQ(rows_of(ignoring(kTwo), broken), "none") << broken;
  }
  EXPECT_EQ(rows_of(kTwo, " \t"), "none");
  EXPECT_EQ(rows_of(kTwo, ""), "none");  // no bytes, no row, no error
  EXPECT_TRUE(rows_of(kTwo, std::string(4, '\0') + "\1{}").ends_with("'json-registry'"));
  EXPECT_TRUE(
      rows_of(table_of({{"t", kTimestamp3, nullptr}}), R"({"t":"2026-01-01T00:00:01"})").ends_with("'ISO-8601'"));
  EXPECT_EQ(rows_of(kTwo, R"({"n":"abc"})"), "error: field `n` is not a valid BIGINT: \"abc\"");
  EXPECT_EQ(rows_of(ignoring(kTwo), R"({"n":"abc","k":"a"})"), R"({"k":"a","n":null})");
  EXPECT_EQ(rows_of(ignoring(kTwo), R"({"n":{"k":"inner"},"k":"a"})"), R"({"k":"a","n":null})");
}

TEST(JsonDecoder, AnArrayGivesARowForEachObject) {
  EXPECT_EQ(rows_of(kTwo, R"([{"k":"a"},{"n":2}])"), R"({"k":"a","n":null}{"k":null,"n":2})");
  EXPECT_EQ(rows_of(kTwo, R"( [ null , {"k":"a"} , null ] rest)"), R"({"k":"a","n":null})");
  EXPECT_EQ(rows_of(kTwo, "[]"), "none");
  EXPECT_EQ(rows_of(kTwo, R"([{"k":"a"},7])").substr(0, 6), "error:");
  EXPECT_EQ(rows_of(kTwo, R"([[{"k":"a"}]])").substr(0, 6), "error:");
  EXPECT_EQ(rows_of(ignoring(kTwo), R"([7,{"k":"a"},[{"k":"b"}],{"n":"x"}])"),
            R"({"k":"a","n":null}{"k":null,"n":null})");
  EXPECT_EQ(rows_of(ignoring(kTwo), "[1]"), "none");
}

TEST(JsonDecoder, LooksForAsManyFieldsAsThereAreColumns) {
  EXPECT_EQ(rows_of(kTwo, R"({"k":"a","k":"b"})"), R"({"k":"b","n":null})");
  EXPECT_EQ(rows_of(kTwo, R"({"n":1,"k":"a","k":"b"})"), R"({"k":"a","n":1})");
  EXPECT_EQ(rows_of(kTwo, "{\"n\":1,\"k\":\"a\",\"k\":\"b\",\"x\":\"\t\"}"), R"({"k":"a","n":1})");  // read exactly
  EXPECT_EQ(rows_of(kTwo, R"({"k":"a","k":null})"), R"({"k":null,"n":null})");
}

TEST(JsonDecoder, NullIsNullInARecordThatIsReadExactlyToo) {
  EXPECT_EQ(rows_of(kTwo, "{\"k\":null,\"x\":\"\t\",\"n\":null}"), R"({"k":null,"n":null})");
  EXPECT_EQ(rows_of(kTwo, "{\"k\":true,\"x\":\"\t\",\"n\":-0}"), R"({"k":"true","n":0})");
}

TEST(JsonDecoder, MissingFieldsAreNullOrErrors) {
  Table strict = kTwo;
  std::get<JsonFormat>(strict.format).fail_on_missing_field = true;
  EXPECT_EQ(rows_of(strict, R"({"k":"a","n":null})"), R"({"k":"a","n":null})");
  EXPECT_EQ(rows_of(strict, R"({"k":"a"})"), "error: field `n` is missing");
  // A column that no query reads has to be there too.
  TableReader decoder(strict, {0});
  EXPECT_EQ(decoder.decode(R"({"k":"a"})", 9, 0), Outcome::failed);
  EXPECT_EQ(decoder.decode(R"({"k":"a","n":"any"})", 19, 0), Outcome::decoded);
}

TEST(JsonDecoder, FieldsMayComeInAnyOrderFromRecordToRecord) {
  TableReader decoder(kTwo, {0, 1});
  int row = 0;
  for (const char* record : {R"({"k":"a","n":1})", R"({"n":1,"k":"a"})", R"({"x":0,"n":1,"kk":"b","k":"a"})",
                             R"({"k":"a","n":1})", R"({"k" : "a" , "n" : 1 })"}) {
    ASSERT_EQ(decoder.decode(record, std::string_view(record).size(), static_cast<size_t>(row)), Outcome::decoded);
    EXPECT_EQ(decoder.columns()[0]->strings[static_cast<size_t>(row)], "a") << record;
    EXPECT_EQ(decoder.columns()[1]->ints[static_cast<size_t>(row)], 1) << record;
    ++row;
  }
}

constexpr Type kDecimal{TypeKind::decimal, 6, 2};

TEST(JsonDecoder, DatesDecimalsBytesAndCollections) {
  struct Row {
    Type type;
    const char* value;
    const char* as;
  };
  const Type time3{TypeKind::time, 3}, longs{TypeKind::array, 0, 0, TypeKind::bigint},
      texts{TypeKind::map, 0, 0, TypeKind::string};
  for (const Row& r :
       std::vector<Row>{{kDate, "\"2024-02-29\"", "\"2024-02-29\""},
                        {kDate, "\"1969-12-31\"", "\"1969-12-31\""},
                        {kDate, "\"2023-02-29\"", "error"},
                        {kDate, "\"2024-2-9\"", "error"},
                        {kDate, "19782", "error"},
                        {time3, "\"07:08:09.250\"", "\"07:08:09.25\""},
                        {{TypeKind::time}, "\"07:08:09.250\"", "\"07:08:09\""},
                        {time3, "\"7:08\"", "error"},
                        {kDecimal, "12.345", "12.35"},
                        {kDecimal, "-12.345", "-12.35"},
                        {kDecimal, "\" 12.5 \"", "12.5"},
                        {kDecimal, "100", "1E+2"},
                        {kDecimal, "0.00", "0"},
                        {kDecimal, "1e-3", "0"},
                        {kDecimal, "9999.994", "9999.99"},
                        {kDecimal, "9999.995", "null"},
                        {kDecimal, "1e300", "null"},
                        {kDecimal, "\"x\"", "error"},
                        {kDecimal, "true", "error"},
                        {{TypeKind::decimal, 38, 9}, "0.000000027", "2.7E-8"},
                        {kBytes, "\"AP+A\"", "\"AP+A\""},
                        {kBytes, "\"AP8=\"", "\"AP8=\""},
                        {kBytes, "\"AP8\"", "error"},
                        {longs, "[ 1, \"2\", 3.9, null ]", "[1,2,3,null]"},
                        {longs, "[]", "[]"},
                        {longs, "[\"x\"]", "error"},
                        {longs, "{}", "error"},
                        {texts, "{\"a\": 1, \"b\\\"\": \"\\u0041\", \"a\": null}", "{\"a\":null,\"b\\\"\":\"A\"}"},
                        {texts, "7", "error"}})
    EXPECT_EQ(as(r.type, r.value), r.as) << r.value << " as " << type_name(r.type);
  EXPECT_EQ(as(longs, "[1,\"x\"]", true), "[1,null]");
}

TEST(JsonDecoder, NumbersKeepTheirDigitsAtAnyDepth) {
  const Type wide{TypeKind::decimal, 38, 18};
  const Type decimals = Type::collection_of(TypeKind::array, wide);
  const TableColumn field{"d", wide, nullptr, {}, nullptr, 1};
  const auto array_of = [](const TableColumn& element) {
    return TableColumn{.name = "v",
                       .type = Type::collection_of(TypeKind::array, {element.type.kind}),
                       .element = std::make_shared<TableColumn>(element)};
  };
  const Table rows = table_of({array_of({.type = kRow, .fields = {field}, .number = 0})});
  const Table arrays = table_of({array_of({.type = decimals, .number = 0})});
  for (const std::string n :
       {"1234567890123456.78", "-1.123456789012345678", "99999999999999999999.999999999999999999"}) {
    EXPECT_EQ(as(decimals, "[" + n + "]"), "[" + n + "]");
    EXPECT_EQ(as(Type::collection_of(TypeKind::map, wide), "{\"k\":" + n + "}"), "{\"k\":" + n + "}");
    EXPECT_EQ(as(kString, "[" + n + ",2.50]"), "\"[" + n + ",2.5]\"");
    EXPECT_EQ(rows_of(rows, R"({"v":[{"d":)" + n + "}]}"), R"({"v":[{"d":)" + n + "}]}");
    EXPECT_EQ(rows_of(arrays, R"([{"v":[[)" + n + "]]}]"), R"({"v":[[)" + n + "]]}");
  }
  EXPECT_EQ(as(Type::collection_of(TypeKind::array, kString), "[2.50]"), R"(["2.50"])");
  EXPECT_EQ(
      as(Type::collection_of(TypeKind::array, kBigint), "[9007199254740993,9007199254740993.0,-9.007199254740993e15]"),
      "[9007199254740993,9007199254740993,-9007199254740993]");
}

TEST(JsonDecoder, AnInstantMayHaveAnyOffset) {
  for (const std::string time : {"2024-03-05 10:00:00.5+02", "2024-03-05T08:00:00.500Z", "2024-03-04T22:30:00.5-09:30"})
    EXPECT_EQ(as(kTimestampLtz3, '"' + time + '"'), "\"2024-03-05 08:00:00.5Z\"");
  EXPECT_TRUE(rows_of(table_of({{"t", kTimestamp3, nullptr}}), R"({"t":"2024-03-05 10:00:00+02"})")
                  .ends_with("as TIMESTAMP_LTZ"));
}

/// A record in the middle of a buffer, behind which the bytes of others follow.
class Embedded {
 public:
  Embedded(const std::string& record, std::string_view behind) : size_(record.size()), bytes_(record) {
    while (bytes_.size() < size_ + 100) bytes_ += behind;
  }
  std::string_view value() const { return {bytes_.data(), size_}; }
  size_t readable() const { return bytes_.size(); }

 private:
  size_t size_;
  std::string bytes_;
};

TEST(JsonDecoder, ReadsOrdinaryRecordsAsItReadsThemExactly) {
  TableColumn row{"r",     kRow,
                  nullptr, {{"id", kBigint, nullptr, {}, nullptr, 7}, {"name", kString, nullptr, {}, nullptr, 8}},
                  nullptr, -1};
  Table table = table_of({{"k", kString, nullptr},
                          {"n", kBigint, nullptr},
                          {"i", kInt, nullptr},
                          {"d", kDouble, nullptr},
                          {"t", kTimestamp3, nullptr},
                          {"b", kBoolean, nullptr},
                          row});
  const std::vector<int> all = {0, 1, 2, 3, 4, 5, 6, 7, 8};
  const std::vector<Type> types = {kString, kBigint, kInt, kDouble, kTimestamp3, kBoolean, kRow, kBigint, kString};
  const std::vector<std::string> names = {
      "k", "n", "i", "d", "t", "b", "r", "unknown", "a rather long name of a field, longer than a separator"};
  const std::vector<std::string> scalars = {"1",
                                            "-7",
                                            "0",
                                            "123456789012345678",
                                            "1234567890123456789",
                                            "12345678",
                                            "5.25",
                                            "-0.0",
                                            "1e3",
                                            "007",
                                            "12345678901.5",
                                            "0.1234567890123456",
                                            "\"\"",
                                            "\"svc-01\"",
                                            "\"a longer text with blanks\"",
                                            "\"gr\u00fc\u00dfe\"",
                                            "\"q\\\"\\n\\u00e9\"",
                                            "\"2024-05-06 07:08:09.5\"",
                                            "true",
                                            "false",
                                            "null",
                                            "nul",
                                            "{}",
                                            "[1, {\"x\": [\"]\"]}]",
                                            "{\"id\":5,\"name\":\"x\"}",
                                            "{\"name\":null, \"id\":\"6\"}"};
  const std::string noise = "{}[]:,\"\\ 019-.eEntu\x80\xC3\n";
  SplitMix64 random(7);
  auto one_of = [&](const std::vector<std::string>& list) { return list[random.below(list.size())]; };
  for (bool ignore_errors : {false, true}) {
    std::get<JsonFormat>(table.format).ignore_parse_errors = ignore_errors;
    TableReader quick(table, all);
    int decoded = 0;
    for (int i = 0; i < 4000; ++i) {
      std::string record = "{";
      const char* comma = random.below(4) ? "," : ", ";
      for (const std::string& name : names) {
        if (random.below(8) == 0) continue;
        if (record.size() > 1) record += comma;
        record += "\"" + (random.below(20) ? name : one_of(names)) + (random.below(20) ? "\":" : "\" : ") +
                  one_of(scalars);
      }
      record += "}";
      if (random.below(3) == 0) record[random.below(record.size())] = noise[random.below(noise.size())];
      if (random.below(20) == 0) record.resize(random.below(record.size()) + 1);

      Embedded bytes(record, random.below(2) ? "\"}}" : "0123456789");
      Outcome outcome = quick.decode(bytes.value(), bytes.readable(), 3);
      // A byte order mark sends the record to the exact reader.
      TableReader exact(table, all);
      std::string marked = "\xEF\xBB\xBF" + record;
      ASSERT_EQ(outcome, exact.decode(marked, marked.size(), 3)) << record;
      if (outcome == Outcome::failed) {
        ASSERT_EQ(quick.failure(), exact.failure()) << record;
      }
      if (outcome != Outcome::decoded) continue;
      ++decoded;
      for (size_t c = 0; c < all.size(); ++c) {
        const Vector &a = *quick.columns()[c], &b = *exact.columns()[c];
        ASSERT_EQ(a.null[3], b.null[3]) << record << " column " << c;
        if (a.null[3]) continue;
        bool same = types[c].is_string()  ? a.strings[3] == b.strings[3]
                    : types[c].is_float() ? a.reals[3] == b.reals[3]
                    : types[c] == kRow    ? true
                                          : a.ints[3] == b.ints[3];
        ASSERT_TRUE(same) << record << " column " << c;
      }
      quick.clear();
    }
    EXPECT_GT(decoded, ignore_errors ? 500 : 5);
  }
}

}  // namespace
}  // namespace weir::processor
