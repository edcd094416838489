#include "processor/formats/protobuf/protobuf_format.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <random>

#include "base/schema/protobuf.h"
#include "processor/formats/json/json_schema_columns.h"
#include "processor/formats/schema_source.h"
#include "tests/processor/query_run.h"

namespace weir::processor {
namespace {

using testing::HasSubstr;

/// A subject whose versions have the ids from 1 on.
struct ProtobufSubject : SchemaSource {
  std::vector<schema::Registry::Entry> all;
  size_t known = SIZE_MAX;  // how many of them versions() has seen
  std::string awaited;      // what a job would wait for

  Result<schema::SchemaPtr> by_id(schema::SchemaId id) override {
    if (id < 1 || id > std::ssize(all)) return Error(ErrorCode::not_found, "test", "no such schema");
    return all[static_cast<size_t>(id - 1)].schema;
  }
  Versions versions(bool /*needed*/) override {
    return {all.begin(), all.begin() + static_cast<ptrdiff_t>(std::min(known, all.size()))};
  }
  Versions current_versions(const Question& question) override {
    if (const Status checked = question.check ? question.check(all) : Status(); !checked)
      awaited = checked.error().detail;
    return all;
  }
  Result<schema::SchemaId> id_of(schema::Kind kind, const std::string& text) override {
    all.push_back({static_cast<schema::SchemaId>(all.size() + 1), *schema::parse(kind, text)});
    return all.back().id;
  }
};

class ProtobufTables : public testing::Test {
 protected:
  void add(const std::string& fields, const std::string& syntax = "proto3") {
    std::ignore = subject_->id_of(schema::Kind::protobuf, "syntax = '" + syntax + "'; message M {" + fields + "}");
  }
  const schema::Schema& last() const { return *subject_->all.back().schema; }
  std::string prefixed(const std::string& json) const {
    std::string out;
    schema::append_prefix(out, subject_->all.back().id);
    return out + *last().from_json(json, "");
  }
  std::string plain(const std::string& json) const { return prefixed(json).substr(schema::kPrefixBytes + 1); }

  std::string read(const std::string& columns, const std::string& record, const std::string& options = "") {
    return copy(columns, "'protobuf'" + options, "'json'", record);
  }
  std::string write(const std::string& columns, const std::string& json, const std::string& options = "") {
    return copy(columns, "'json'", "'protobuf'" + options, json);
  }

  ProtobufSubject& subject() { return *subject_; }

  const std::string as_flink_ = ",'protobuf.message-class-name'='com.example.Outer$M'";
  const std::string ignoring_ = ",'protobuf.ignore-parse-errors'='true'";

 private:
  /// The record that a job writes, or its error.
  std::string copy(const std::string& columns, const std::string& from, const std::string& to,
                   const std::string& record) {
    const auto table = [&](const std::string& name, const std::string& format) {
      return "CREATE TABLE " + name + " (" + columns + ") WITH ('connector'='kafka','topic'='" + name +
             "','format'=" + format + ");";
    };
    auto job = compile(table("i", from) + table("o", to) + "INSERT INTO o SELECT * FROM i;");
    if (!job) return job.error().message();
    for (Table* t : {&job->inputs[0].table, &job->outputs[0].table})
      if (auto* format = std::get_if<ProtobufFormat>(&t->format)) format->registry.source = subject_;
    JobCore core(std::make_shared<const CompiledJob>(std::move(*job)));
    core.set_partitions(0, std::vector<PartitionProgress>(1));
    Status done = core.add_records(0, 0, {{0, record}});
    if (done) done = core.end_partition(0, 0);
    if (!done) return done.error().message();
    const auto rows = core.take_output();
    return rows.empty() ? "no row" : rows[0].value;
  }

  std::shared_ptr<ProtobufSubject> subject_ = std::make_shared<ProtobufSubject>();
};

std::string outline(const std::vector<TableColumn>& columns) {
  std::string out;
  for (const TableColumn& c : columns) {
    out += (out.empty() ? "" : ", ") + c.name + " ";
    out += c.element          ? "[" + outline({*c.element}) + "]"
           : c.fields.empty() ? type_name(c.type)
                              : "(" + outline(c.fields) + ")";
  }
  return out;
}

TEST_F(ProtobufTables, ADerivedSchemaKeepsEveryType) {
  const std::string columns =
      "n SMALLINT, z INT, s STRING, f FLOAT, b BYTES, d DATE, t TIME(3), ts TIMESTAMP(6), p DECIMAL(10, 2), r ROW<ok "
      "BOOLEAN>, m MAP<STRING, DOUBLE>, a ARRAY<ROW<v ARRAY<BIGINT>>>";
  const std::string json =
      R"({"n":-3,"z":null,"s":"","f":0.1,"b":"AP8=","d":"2024-02-29","t":"07:08:09.12",)"
      R"("ts":"1969-12-31 23:59:59.999001","p":-12.5,"r":{"ok":false},"m":{"x":0.0},"a":[{"v":[0,-1]},{"v":null}]})";
  EXPECT_EQ(read(columns, write(columns, json)), json);
  EXPECT_EQ(outline(protobuf_columns(last(), "")),
            "n INT, z INT, s STRING, f FLOAT, b BYTES, d DATE, t TIME(3), ts TIMESTAMP_LTZ(9), p DECIMAL(10, 2), r (ok "
            "BOOLEAN), m MAP<STRING, DOUBLE>, a [ (v ARRAY<BIGINT>)]");
  EXPECT_EQ(read("d DATE", prefixed(R"({"d":{}})")), R"({"d":null})");
  EXPECT_THAT(read("t TIME(3)", prefixed(R"({"t":{"hours":25}})")), HasSubstr("not a valid TIME"));
  EXPECT_THAT(write("`a b` INT", "{}"), HasSubstr("names consist of"));
  EXPECT_THAT(write("a ARRAY<ARRAY<INT>>", "{}"), HasSubstr("put them into a ROW"));
}

TEST_F(ProtobufTables, FieldsThatAreNotSet) {
  add("int32 a = 1; optional int32 b = 2; M m = 3; repeated int32 r = 4;");
  const std::string columns = "a INT, b INT, m ROW<a INT>, r ARRAY<INT>";
  EXPECT_EQ(read(columns, prefixed("{}")), R"({"a":0,"b":null,"m":null,"r":null})");
  EXPECT_EQ(read(columns, "", as_flink_), R"({"a":0,"b":0,"m":null,"r":null})");
  EXPECT_EQ(read(columns, "", ",'protobuf.read-default-values'='true'"), R"({"a":0,"b":0,"m":{"a":0},"r":[]})");
  EXPECT_EQ(outline(protobuf_columns(last(), "")), "a INT, b INT, m STRING, r ARRAY<INT>");
}

TEST_F(ProtobufTables, WritesAsFlinkDoes) {
  add("oneof o { int32 a = 1; int32 b = 2; } repeated string s = 3; enum E { X = 5; Y = 6; } required E e = 4; "
      "map<int32, bool> m = 5;",
      "proto2");
  const std::string columns = "e STRING, b INT, a INT, s ARRAY<STRING>, m MAP<STRING, BOOLEAN>";
  EXPECT_EQ(write(columns, R"({"e":"X","a":1,"b":2,"s":[null],"m":{"7":null}})",
                  as_flink_ + ",'protobuf.write-null-string-literal'='-'"),
            plain(R"({"e":"X","a":1,"s":["-"],"m":{"7":false}})"));
  EXPECT_THAT(write(columns, "{}"), HasSubstr("`e` is NULL"));
  EXPECT_THAT(write(columns, R"({"e":"Y","m":{"x":true}})"), HasSubstr("not of type int32"));
  EXPECT_THAT(read(columns, "\10\1"), HasSubstr("required field e"));
}

TEST_F(ProtobufTables, NewVersionsDoNotChangeRows) {
  add("int32 a = 1; enum E { X = 0; } E e = 2;");
  EXPECT_EQ(read("a INT, later ROW<x INT>", prefixed(R"({"a":1})")), R"({"a":1,"later":null})");
  read("e STRING", "\20\1", ignoring_);
  EXPECT_THAT(subject().awaited, HasSubstr("no version names the value 1 of M.E"));
  add("int64 renamed = 1; enum E { RENAMED = 0; Y = 1; } E e = 2;");
  EXPECT_EQ(read("a INT, e STRING", plain(R"({"renamed":2})")), R"({"a":2,"e":"X"})");
  EXPECT_EQ(read("e STRING", "\20\1"), R"({"e":"Y"})");
  EXPECT_EQ(read("a INT", prefixed(R"({"renamed":2})")), R"({"a":2})");
  EXPECT_THAT(read("a INT", prefixed(R"({"renamed":5000000000})")), HasSubstr("declare it as BIGINT"));
}

TEST_F(ProtobufTables, UnknownValuesOfEnums) {
  add("enum E { X = 0; } E e = 1;");
  add("enum E { X = 0; Y = 1; } E e = 1;");
  EXPECT_EQ(write("e STRING", R"({"e":"Y"})", as_flink_), "\10\1");
  EXPECT_EQ(write("e INT", R"({"e":7})", as_flink_), "\10\7");
  EXPECT_THAT(write("e STRING", R"({"e":"Z"})"), HasSubstr("the enum M.E lacks"));
  EXPECT_EQ(write("e STRING", R"({"e":"Z"})", as_flink_ + ",'protobuf.schema'='" + last().text(false) + "'"), "");
}

TEST_F(ProtobufTables, AVersionThatCameAfterTheJobsStartCounts) {
  add("enum E { X = 0; } repeated E e = 1; string mail = 2;");
  const std::string first = prefixed(R"({"e":["X"],"mail":"a"})");
  subject().known = 1;
  add("enum E { X = 0; Y = 1; } repeated E e = 1; string address = 2;");
  EXPECT_EQ(read("e ARRAY<STRING>", plain(R"({"e":["X","Y"]})")), R"({"e":["X","Y"]})");
  EXPECT_EQ(read("address STRING", plain(R"({"address":"b"})")), R"({"address":"b"})");
  EXPECT_EQ(read("address STRING", first), R"({"address":"a"})");
  EXPECT_EQ(write("e ARRAY<STRING>, mail STRING", R"({"e":["X"],"mail":"a"})"), first);
  EXPECT_EQ(write("e ARRAY<STRING>", R"({"e":["Y"]})"), prefixed(R"({"e":["Y"]})"));
  EXPECT_EQ(write("e ARRAY<STRING>, mail STRING", R"({"e":["Y"]})", as_flink_), plain(R"({"e":["Y"]})"));
  EXPECT_EQ(subject().awaited, "");
}

TEST_F(ProtobufTables, AFieldIsNeverReadAsAnother) {
  const auto phone_of_first = [&](const std::vector<std::string>& versions, const std::string& more_columns = "") {
    subject().all.clear();
    std::string record;
    for (const std::string& fields : versions) {
      add("map<string, N> m = 1; message N {" + fields + "}");
      if (record.empty()) record = prefixed(R"({"m":{"k":{"email":"a"}}})");
    }
    const std::string row = read("m MAP<STRING, ROW<phone STRING" + more_columns + ">>", record);
    return row.substr(row.find("phone") + 7, 3);
  };
  const std::string email = "string email = 2;", phone = "string phone = 2;";
  EXPECT_EQ(phone_of_first({email, phone}), R"("a")");
  EXPECT_EQ(phone_of_first({email, "string email = 3;", "string phone = 3;"}), R"("a")");
  EXPECT_EQ(phone_of_first({email, phone}, ", email STRING"), "nul");
  EXPECT_EQ(phone_of_first({email, phone + "string email = 3;"}), "nul");
  EXPECT_EQ(phone_of_first({"oneof o {" + email + "}", "oneof o {" + phone + "string email = 3; }"}), "nul");
  EXPECT_EQ(phone_of_first({email, "", phone}), "nul");
  EXPECT_EQ(phone_of_first({email, "string mail = 2;", phone + "string mail = 3;"}), "nul");
  EXPECT_EQ(phone_of_first({email, "repeated string phone = 2;"}), "nul");
  EXPECT_EQ(phone_of_first({email, "int32 phone = 2;"}), "nul");
}

TEST_F(ProtobufTables, WithoutAPrefixTheVersionsMustAgreeOnTheNumbers) {
  add("int32 id = 1; N n = 2; message N { string email = 1; }");
  const std::string record = plain(R"({"id":1,"n":{"email":"a"}})"), first = last().text(false);
  add("int32 id = 1; N n = 2; message N { string phone = 1; string email = 2; }");
  EXPECT_EQ(read("id INT", record), R"({"id":1})");
  for (const char* columns : {"n ROW<email STRING>", "n ROW<phone STRING>", "n STRING"})
    EXPECT_THAT(read(columns, record, ignoring_), HasSubstr("versions disagree")) << columns;
  EXPECT_EQ(read("n ROW<email STRING>", record, ",'protobuf.schema'='" + first + "'"), R"({"n":{"email":"a"}})");
}

TEST_F(ProtobufTables, AnIndexWithTwoMeaningsIsNeitherGuessedNorDropped) {
  add("map<string, string> m = 1; message A { string x = 1; } message B { string x = 1; }");
  const std::string record = prefixed("{}").substr(0, schema::kPrefixBytes) + std::string("\4\0\2\n\1a", 6);
  const std::string names_b = ",'protobuf.message-class-name'='M$B','protobuf.write-schema-id'='true'";
  EXPECT_EQ(read("x STRING", record, names_b), R"({"x":"a"})");
  EXPECT_EQ(write("x STRING", R"({"x":"a"})", names_b), record);
  const std::string of_release = schema::protobuf::texts_to_store(last(), {}).back();
  subject().all[0].schema = *schema::parse(schema::Kind::protobuf, of_release);
  EXPECT_THAT(read("x STRING", record, ignoring_), HasSubstr("holds M.A or M.B"));
  EXPECT_THAT(read("x STRING", record, names_b + ignoring_), HasSubstr("holds M.A or M.B"));
  EXPECT_EQ(read("x STRING", record, names_b), R"({"x":"a"})");
}

TEST_F(ProtobufTables, AMessageThatAnOldTextCannotNameIsWrittenInANewVersion) {
  add("map<string, string> m = 1; message A {} message B { string x = 1; } message C {}");
  subject().all[0].schema = *schema::parse(schema::Kind::protobuf, schema::protobuf::texts_to_store(last(), {}).back());
  ASSERT_FALSE(last().from_json("{}", "B").ok());
  const std::string names_b = ",'protobuf.message-class-name'='M$B','protobuf.write-schema-id'='true'";
  for (int start = 0; start < 2; ++start) {
    const std::string record = write("x STRING", R"({"x":"a"})", names_b);
    EXPECT_EQ(record, std::string("\0\0\0\0\2\4\0\2\n\1a", 11));
    EXPECT_EQ(read("x STRING", record), R"({"x":"a"})");
  }
  EXPECT_EQ(subject().all.size(), 2U);
}

TEST_F(ProtobufTables, WithoutAPrefixAWidenedNumberIsNotCut) {
  add("uint32 n = 1; sint32 s = 2; map<int32, bool> k = 3; N j = 4; message N { int32 i = 1; }");
  subject().known = 1;
  add("int64 n = 1; sint64 s = 2; map<int64, bool> k = 3; N j = 4; message N { int64 i = 1; }");
  const std::string large = R"({"n":5000000000})", small = R"({"k":{"-1":true},"j":{"i":-1}})";
  EXPECT_EQ(read("n BIGINT", plain(large)), large);
  EXPECT_EQ(read("n BIGINT", plain(R"({"n":-1})")), R"({"n":-1})");
  EXPECT_THAT(read("n INT", plain(large)), HasSubstr("declare it as BIGINT"));
  EXPECT_THAT(read("s INT", plain(R"({"s":-5000000000})")), HasSubstr("declare it as BIGINT"));
  const std::string columns = "k MAP<STRING, BOOLEAN>, j STRING";
  EXPECT_EQ(read(columns, plain(small)), R"({"k":{"-1":true},"j":"{\"i\":-1}"})");
  for (const char* json : {R"({"k":{"5000000000":true}})", R"({"j":{"i":5000000000}})"})
    EXPECT_THAT(read(columns, plain(json)), HasSubstr("holds only in another version")) << json;
  EXPECT_THAT(write("n BIGINT", large, as_flink_), HasSubstr("does not fit uint32"));
  EXPECT_EQ(write("n BIGINT", large), prefixed(large));
}

TEST_F(ProtobufTables, AMessageCalledRecordIsNotTakenForDerived) {
  for (const char* fields : {"string name = 1; int32 age = 2;", "optional string name = 1; uint32 age = 2;",
                             "optional string name = 1; int32 age = 5;", "optional string name = 1; message N {}"}) {
    subject().all.clear();
    std::ignore = subject().id_of(schema::Kind::protobuf,
                                  fmt::format("syntax = 'proto3'; message Record {{{}}}", fields));
    EXPECT_THAT(write("nme STRING", "{}"), HasSubstr("has no field for `nme`")) << fields;
  }
  subject().all.clear();
  write("d DATE, t TIME(3), ts TIMESTAMP(3), p DECIMAL(5, 2), m MAP<STRING, ROW<b BYTES>>", "{}");
  EXPECT_TRUE(schema::id_in_prefix(write("other INT", "{}")));
}

TEST_F(ProtobufTables, ADerivedSchemaUsesNoNumberOfADeletedSubject) {
  write("a INT", "{}");
  subject().known = 0;
  write("b INT", "{}");
  EXPECT_THAT(last().text(false), HasSubstr("int32 b = 2;"));
}

/// Some of five columns in any order, of which three hold a ROW.
std::string random_columns(std::mt19937& random, int depth) {
  std::vector<std::string> columns{"a INT", "b STRING"};
  if (depth > 0)
    for (const char* pattern : {"r ROW<{}>", "l ARRAY<ROW<{}>>", "m MAP<STRING, ROW<{}>>"})
      columns.push_back(fmt::format(fmt::runtime(pattern), random_columns(random, depth - 1)));
  std::ranges::shuffle(columns, random);
  columns.resize(1 + random() % columns.size());
  return fmt::format("{}", fmt::join(columns, ", "));
}

struct SeenNumbers {
  std::map<std::string, int> by_name;
  std::map<std::pair<std::string, int>, std::string> by_number;

  void add(const schema::protobuf::Message& message) {
    for (int i = 0; i < message.field_count(); ++i) {
      const schema::protobuf::Field& f = *message.field(i);
      EXPECT_EQ(by_name.emplace(f.full_name(), f.number()).first->second, f.number()) << f.full_name();
      EXPECT_EQ(by_number.emplace(std::pair(message.full_name(), f.number()), f.name()).first->second, f.name());
    }
    for (int i = 0; i < message.nested_type_count(); ++i) add(*message.nested_type(i));
  }
};

TEST_F(ProtobufTables, ADerivedSchemaKeepsEveryNumber) {
  for (unsigned seed = 0; seed < 8; ++seed) {
    std::mt19937 random(seed);
    subject().all.clear();
    SeenNumbers seen;
    for (int step = 0; step < 8; ++step) {
      const std::string columns = random_columns(random, 2);
      SCOPED_TRACE(fmt::format("seed {}: {}", seed, columns));
      const schema::SchemaPtr before = step == 0 ? nullptr : subject().all.back().schema;
      const std::string record = write(columns, "{}");
      ASSERT_TRUE(schema::id_in_prefix(record)) << record;
      seen.add(*schema::protobuf::file_of(last())->message_type(0));
      if (before) {
        EXPECT_THAT(last().obstacles_to_reading(*before), testing::IsEmpty());
      }
    }
    EXPECT_GT(subject().all.size(), 1U);
  }
}

TEST_F(ProtobufTables, ADerivedSchemaUsesNoNumberAgain) {
  write("a INT, b INT, c INT", "{}");
  write("d INT, a INT", "{}");
  write("a INT, b STRING, c INT", "{}");
  EXPECT_THAT(last().text(false), HasSubstr("string b = 5;\n  optional int32 c = 3;"));
  write("e INT", "{}");
  subject().all = {{1, subject().all.back().schema}};
  write("f INT", "{}");
  EXPECT_THAT(last().text(false), HasSubstr("reserved 1 to 6;\n\n  optional int32 f = 7;"));
}

TEST_F(ProtobufTables, UnreadableRecords) {
  add("int32 amount = 1;");
  EXPECT_THAT(read("amount INT", "\10"), HasSubstr("not a valid Protobuf message M"));
  EXPECT_EQ(read("amount INT", "\10", ignoring_), "no row");
  EXPECT_THAT(read("amount INT", std::string(6, '\0')), HasSubstr("no such schema"));
  EXPECT_THAT(read("amont INT", "\10\1", ignoring_), HasSubstr("did you mean `amount`"));
  EXPECT_THAT(read("AMOUNT INT", prefixed("{}")), HasSubstr("`amount` instead of `AMOUNT`"));
  EXPECT_THAT(read("other INT", prefixed("{}")), HasSubstr("none of the table's columns"));
  EXPECT_THAT(read("amount DATE", prefixed("{}")), HasSubstr("M.amount is int32"));
}

TEST(JsonSchemaColumns, FollowReferencesAndChoices) {
  const auto parsed = schema::parse(schema::Kind::json, R"({"properties": {
      "n": {"oneOf": [{"type": "null"}, {"type": "integer"}]}, "mixed": {"type": ["number", "string"]},
      "self": {"$ref": "#"}, "m": {"additionalProperties": {"type": "number"}},
      "list": {"items": {"allOf": [{"properties": {"a": {"type": "boolean"}}}, {"properties": {"b": {}}}]}}}})");
  EXPECT_EQ(outline(json_schema_columns(**parsed)),
            "n BIGINT, mixed STRING, self STRING, m MAP<STRING, DOUBLE>, list [ (a BOOLEAN, b STRING)]");
}

}  // namespace
}  // namespace weir::processor
