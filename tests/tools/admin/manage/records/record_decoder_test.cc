#include "tools/admin/manage/records/record_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "base/text/json_writer.h"
#include "tests/tools/admin/manage/made_record.h"
#include "tools/admin/manage/records/record_encoder.h"
#include "tools/admin/manage/records/record_filter.h"

namespace weir::manage {
namespace {

using testing::HasSubstr;

/// Schema 1 is a record with a long, and 2 a string. The topic `typed` has them for its keys and values.
class RecordCoding : public testing::Test {
 protected:
  static constexpr const char* kRecord = R"({"type":"record","name":"K","fields":[{"name":"id","type":"long"}]})";

  Result<schema::RegistryReply> respond(const std::string& path) {
    ++requests;
    if (down) return Error::complete(ErrorCode::connection_failed, "test", "no response");
    const auto version = [](int id, const char* text) {
      return schema::RegistryReply{200, JsonWriter().value(schema::VersionDocument{.id = id, .schema = text}).take()};
    };
    if (path == "/subjects") return schema::RegistryReply{200, R"(["typed-key","typed-value"])"};
    if (path == "/schemas/ids/1" || path == "/subjects/typed-key/versions/latest") return version(1, kRecord);
    if (path == "/schemas/ids/2" || path == "/subjects/typed-value/versions/latest") return version(2, R"("string")");
    if (path == "/schemas/ids/1000" || path == "/subjects/small-value/versions/latest")
      return schema::RegistryReply{200, R"({"id":1000,"schemaType":"JSON","schema":"{\"maximum\":30}"})"};
    return schema::RegistryReply{404, R"({"error_code":40403,"message":"not found"})"};
  }
  static std::string prefixed(schema::SchemaId id, std::string_view payload) {
    std::string out;
    schema::append_prefix(out, id);
    return out.append(payload);
  }
  static MadeRecord twice(const std::string& bytes) {
    client::OutRecord record;
    record.key = record.value = bytes;
    return MadeRecord(record);
  }
  static std::string key_of(RecordDecoder& decoder, const std::string& bytes) {
    const auto decoded = decoder.key(twice(bytes).view());
    return !decoded                 ? "raw"
           : decoded->error.empty() ? std::string(decoded->format) + " " + decoded->text
                                    : decoded->error;
  }
  bool finds(const RecordConditions& conditions, const std::string& bytes) {
    return RecordFilter::compile(conditions, &plain)->matches(twice(bytes).view());
  }

  size_t requests = 0;
  bool down = false;
  schema::RegistryClient registry{[this](const schema::RegistryRequest& request) { return respond(request.path); }};
  RecordDecoder plain{registry, "plain", Form::automatic, Form::automatic};
};

TEST_F(RecordCoding, NumbersAndUuidsAreReadAndFoundWithoutTheRegistry) {
  const std::vector<std::pair<Form, std::string>> keys = {{Form::int16, "-2"},
                                                          {Form::int32, "42"},
                                                          {Form::int64, "0"},
                                                          {Form::int64, "42"},
                                                          {Form::int64, "-9223372036854775807"},
                                                          {Form::float64, "19.99"},
                                                          {Form::uuid, "123e4567-e89b-42d3-a456-426614174000"}};
  for (const auto& [form, text] : keys) {
    const std::string bytes = *form_bytes(form, text);
    EXPECT_EQ(key_of(plain, bytes), name_of_form(form) + " " + text);
    EXPECT_TRUE(finds({.key = text}, bytes) && finds({.contains = text}, bytes)) << text;
    EXPECT_FALSE(finds({.key = "7"}, bytes)) << text;
  }
  for (const char* text : {"", "ab", "user", "Zoë", "order-17", "0123456789abcdef"})
    EXPECT_EQ(key_of(plain, text), "raw");
  EXPECT_EQ(requests, 0U);
  EXPECT_EQ(plain.problem(), "");
  EXPECT_FALSE(finds({.key = "12594"}, "12"));
  EXPECT_THAT(plain.problem(), HasSubstr("also this number"));
}

TEST_F(RecordCoding, TextsGiveTheirBytesBack) {
  EXPECT_EQ(form_bytes(Form::int32, "258"), std::string("\0\0\1\2", 4));
  for (const char* text : {"", "32768", "1.5", "1 "}) EXPECT_FALSE(form_bytes(Form::int16, text)) << text;
  std::mt19937 random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string bytes(size_t{2} << random() % 4, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random());
    const auto form = static_cast<Form>(random() % form_names().size());
    const auto text = form_text(form, bytes);
    EXPECT_TRUE(!text || text->ends_with("nan") || form_bytes(form, *text) == bytes) << round;
  }
}

TEST_F(RecordCoding, LongsThatLookPrefixedCostFewRequests) {
  for (int64_t i = 1; i < 500; ++i) {
    const std::string text = std::to_string((i << 24) + 5);
    ASSERT_EQ(key_of(plain, *form_bytes(Form::int64, text)), "long " + text);
  }
  const std::string uuid = "00004567-e89b-42d3-a456-426614174000";
  EXPECT_EQ(key_of(plain, *form_bytes(Form::uuid, uuid)), "uuid " + uuid);
  EXPECT_LT(requests, 3 * RecordDecoder::kMissesMax);
  EXPECT_EQ(plain.problem(), "");
}

TEST_F(RecordCoding, EightBytesHaveASchemaOnlyWithFurtherEvidence) {
  const std::string both = prefixed(1, "\x80\x80\x01");
  EXPECT_EQ(key_of(plain, both), "long 25198593");
  EXPECT_THAT(plain.problem(), HasSubstr("also fits schema 1"));
  EXPECT_EQ(key_of(plain, prefixed(1, "\x02")), R"(avro {"id":1})");
  RecordDecoder typed(registry, "typed", Form::automatic, Form::raw), told(registry, "plain", Form::schema, Form::raw);
  for (RecordDecoder* decoder : {&plain, &typed, &told}) EXPECT_EQ(key_of(*decoder, both), R"(avro {"id":8192})");
}

TEST_F(RecordCoding, ConditionsSeeDecodedRecords) {
  const std::string record = prefixed(1, "T");
  for (const char* key : {"42", R"({ "id": 42 })"}) EXPECT_TRUE(finds({.key = key}, record)) << key;
  for (const char* key : {"4", "", "{}", "id", R"({"id":42,"a":1})"}) EXPECT_FALSE(finds({.key = key}, record)) << key;
  for (const char* key : {"x", R"("x")"}) EXPECT_TRUE(finds({.key = key}, prefixed(2, "\2x"))) << key;
  EXPECT_TRUE(finds({.key = record, .fields = {"id>41"}, .contains = "42"}, record));
  EXPECT_FALSE(finds({.fields = {"id>42"}}, record));
  EXPECT_EQ(plain.problem(), "");
}

TEST_F(RecordCoding, FailuresAreToldAndNotRepeated) {
  EXPECT_FALSE(finds({.fields = {"id"}}, prefixed(9, "T")));
  EXPECT_THAT(plain.problem(), HasSubstr("no schema with the id 9"));
  EXPECT_THAT(key_of(plain, prefixed(1, "\x80")), HasSubstr("does not fit schema 1"));
  EXPECT_FALSE(plain.had_outage());
  down = true;
  for (int id = 2; id < 100; ++id) EXPECT_THAT(key_of(plain, prefixed(id, "abc")), HasSubstr("no response"));
  EXPECT_LT(requests, 6U);
  EXPECT_THAT(plain.problem(), HasSubstr("no response"));
  EXPECT_EQ(key_of(plain, prefixed(1, "T")), R"(avro {"id":42})");
}

TEST_F(RecordCoding, TextIsEncoded) {
  const auto encoder = RecordEncoder::open(registry, "typed", {Form::automatic}, {Form::schema});
  IncomingRecord typed = *parse_record_json(R"({"key":"{\"id\":42}","value":"7"})", 0);
  ASSERT_TRUE(encoder->encode(typed).ok());
  EXPECT_EQ(typed.record.key, prefixed(1, "T"));
  EXPECT_EQ(typed.record.value, prefixed(2, "\0027"));
  const MadeRecord made(typed.record);
  const std::string exported = record_json("t", 0, made.view(), SIZE_MAX, plain.both(made.view()));
  EXPECT_TRUE(is_exported_record(exported));
  IncomingRecord copy = *parse_record_json(exported, 0);
  ASSERT_TRUE(encoder->encode(copy).ok());
  EXPECT_EQ(copy.record.value, typed.record.value);
  EXPECT_THAT(encoder->encode(typed).error().detail, HasSubstr("the key does not fit typed-key"));
  EXPECT_EQ(RecordEncoder::open(registry, "plain", {}, {Form::schema}).code(), ErrorCode::invalid_argument);
}

TEST_F(RecordCoding, ARefusedNumberDoesNotPassAsAString) {
  IncomingRecord large = *parse_record_json(R"({"value":"35"})", 0);
  EXPECT_FALSE(RecordEncoder::open(registry, "small", {}, {Form::schema})->encode(large).ok());
}

TEST_F(RecordCoding, IndentedJsonGetsAHint) {
  IncomingRecord first_line = *parse_record_json(R"({"value":"{"})", 0);
  EXPECT_THAT(RecordEncoder::open(registry, "small", {}, {Form::schema})->encode(first_line).error().detail,
              HasSubstr("jq -c"));
}

TEST_F(RecordCoding, AListingHasALineForEachField) {
  EXPECT_THAT(schema_listing({.schema = kRecord}),
              HasSubstr("[\n    {\"name\": \"id\", \"type\": \"long\"}\n  ]\n}\n"));
  EXPECT_EQ(schema_listing({.schema = "message A {}"}), "message A {}\n");
}

}  // namespace
}  // namespace weir::manage
