#include <gtest/gtest.h>

#include <numeric>

#include "base/util/rng.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/avro/avro_reader_schema.h"
#include "processor/formats/json/json_values.h"
#include "processor/formats/schema_source.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

/// Its JSON has ' for ".
class AvroRegistry : public testing::Test {
 protected:
  struct Source : SchemaSource {
    Result<schema::SchemaPtr> by_id(schema::SchemaId id) override {
      ++calls;
      return all.at(static_cast<size_t>(id));
    }
    std::vector<schema::Registry::Entry> versions(bool) override { return {}; }
    Result<schema::SchemaId> id_of(schema::Kind, const std::string&) override { return ErrorCode::not_found; }
    std::vector<schema::SchemaPtr> all;
    int calls = 0;
  };

  static std::string json(std::string text) {
    std::ranges::replace(text, '\'', '"');
    return text;
  }
  static std::string plain(std::string text) {
    std::ranges::replace(text, '"', '\'');
    return text;
  }
  static schema::SchemaPtr parsed(const std::string& text) { return *schema::parse_avro(json(text), {}); }
  /// Each field is a name, a blank, and what follows "type":.
  static std::string record(std::initializer_list<std::string> fields, const std::string& name = "R") {
    std::string out;
    for (const std::string& f : fields)
      out += (out.empty() ? "{'name':'" : ",{'name':'") + f.substr(0, f.find(' ')) +
             "','type':" + f.substr(f.find(' ')) + '}';
    return "{'type':'record','name':'" + name + "','fields':[" + out + "]}";
  }

  void declare(const std::string& columns, const std::string& declared = {}, Envelope envelope = Envelope::none) {
    const bool events = envelope != Envelope::none;
    const auto job = compile(
        "CREATE TABLE i (" + columns + ") WITH ('connector'='kafka','topic'='i','format'='" +
        (events ? "debezium-" : "") +
        "json'); CREATE TABLE o (n INT) WITH ('connector'='blackhole'); INSERT INTO o SELECT 1 FROM i;");
    ASSERT_TRUE(job) << job.error().detail;
    table_ = job->inputs[0].table;
    table_.format = format_ = {
        .registry = RegistryOptions{.source = source_}, .envelope = envelope, .schema = json(declared)};
    std::vector<int> wanted(table_.value_types().size());
    std::iota(wanted.begin(), wanted.end(), 0);
    decoder_ = events ? make_debezium_avro_decoder(table_, wanted.size(), wanted)
                      : make_avro_decoder(format_, table_.value_fields(), wanted.size(), wanted);
  }

  /// The values of each row by number, or the failure.
  std::string rows(const std::string& bytes) {
    std::string out;
    for (auto outcome = decoder_->decode(bytes, bytes.size(), 0);; outcome = decoder_->decode_next(0)) {
      if (outcome != RecordDecoder::Outcome::decoded) return decoder_->failure();
      if (decoder_->takes_back()) out += "- ";
      for (const Vector* v : decoder_->columns()) {
        if (v->null[0]) {
          out += "null ";
        } else if (v->type != kRow) {
          append_json_value(out, *v, 0, {});
          out += ' ';
        }
      }
      if (!decoder_->has_more()) return plain(out.substr(0, out.size() - 1));
      out += "+ ";
    }
  }
  std::string read(const std::string& type, const std::string& value) {
    bytes_.clear();
    schema::append_prefix(bytes_, static_cast<schema::SchemaId>(source_->all.size()));
    return rows(bytes_ += *source_->all.emplace_back(parsed(type))->from_json(json(value), ""));
  }
  /// The row that was read last.
  std::string written(const std::string& declared, RowKind kind = RowKind::insert) {
    format_.schema = json(declared);
    const auto writer = make_avro_writer(format_, table_.value_fields());
    std::string out = writer->may_refuse() ? writer->refusal(decoder_->columns(), 0) : "";
    if (!out.empty()) return out;
    writer->append_change(out, decoder_->columns(), 0, kind);
    return plain(*parsed(*avro_writer_schema(format_, table_.value_fields()))->to_json(out));
  }

  std::shared_ptr<Source> source_ = std::make_shared<Source>();
  Table table_;
  AvroFormat format_;
  std::unique_ptr<RecordDecoder> decoder_;
  std::string bytes_;
};

TEST_F(AvroRegistry, FieldsComeAndGoAndChangeTheirTypes) {
  declare("id INT NOT NULL, name STRING, p ROW<x DOUBLE>");
  EXPECT_EQ(read(record({"id 'int'"}), "{'id':1}"), "1 null null null");
  const std::string first = bytes_;
  EXPECT_EQ(read(record({"p " + record({"y {'type':'map','values':'R'}", "x ['int','null']"}, "P"),
                         "title 'string','aliases':['name']", "id 'long'"}),
                 "{'p':{'y':{},'x':3},'title':'t','id':2}"),
            "2 't' 3.0");
  EXPECT_EQ(rows(first), "1 null null null");
  EXPECT_EQ(source_->calls, 2);
  EXPECT_EQ(read(record({"id ['int','string']", "name ['null','long','R']"}), "{'id':1,'name':7}"), "1 '7' null null");
  const std::string no = "no INT NOT NULL for field `id` in this Avro record: ";
  EXPECT_EQ(read(record({"id 'long'"}), "{'id':5000000000}"), no + "its long does not fit; change the column's type");
  EXPECT_EQ(read(record({"id ['int','string']"}), "{'id':'1'}"),
            no + "its schema has string; change the column's type");
  EXPECT_EQ(read(record({"id ['int','null']"}), "{}"), no + "it is null");
  EXPECT_EQ(read(record({}), "{}"), no + "its schema lacks the field; declare the column without NOT NULL");
  EXPECT_EQ(rows("{\"id\":1}"), "the record does not begin with the id of a schema; check the table's format");
  for (int id = 0; id < 70; ++id) read(record({}), "{}");
  EXPECT_EQ(rows(first), "1 null null null");
}

TEST_F(AvroRegistry, AFieldInAnotherCaseFailsUnlessItHasAColumn) {
  declare("ID INT");
  EXPECT_EQ(read(record({"id 'int'"}), "{'id':1}"),
            "no INT for field `ID` in this Avro record: its schema has `id`; write the column's name in that case");
  declare("ID INT, n INT");
  EXPECT_EQ(read(record({"id 'int','aliases':['n']"}), "{'id':1}"), "null 1");
}

TEST_F(AvroRegistry, TheDeclaredSchemaGivesAliasesAndDefaults) {
  declare("a INT, b ARRAY<STRING> NOT NULL, e STRING",
          record({"a 'int','aliases':['old']", "b {'type':'array','items':'string'},'default':['x']",
                  "e {'type':'enum','name':'E','symbols':['A','Z'],'default':'Z'}"}));
  EXPECT_EQ(read(record({"old 'int'", "e {'type':'enum','name':'E','symbols':['A','B']}"}), "{'old':1,'e':'B'}"),
            "1 ['x'] 'Z'");
}

TEST_F(AvroRegistry, ADecimalIsRoundedOnlyIfItsColumnIsNarrowerThanTheDeclaredSchema) {
  const auto price = [](const std::string& scale) {
    return record({"d {'type':'bytes','logicalType':'decimal','precision':5,'scale':" + scale + "}"});
  };
  declare("d DECIMAL(5, 2)", price("3"));
  EXPECT_EQ(read(price("3"), "{'d':1.235}"), "1.24");
  declare("d DECIMAL(5, 2)", price("2"));
  EXPECT_EQ(read(price("3"), "{'d':1.230}"), "1.23");
  EXPECT_NE(read(price("3"), "{'d':1.235}").find("1.235 does not fit"), std::string::npos);
}

TEST_F(AvroRegistry, LogicalTypesHaveTheUnitsOfTheWriter) {
  auto debezium = [](const std::string& type, const std::string& name) {
    return "{'type':'" + type + "','connect.name':'io.debezium.time." + name + "'}";
  };
  const std::string price = "{'type':'bytes','logicalType':'decimal','precision':64,'scale':3}";
  const std::string cases[][4] = {
      {"TIMESTAMP(3)", debezium("long", "MicroTimestamp"), "-1", "'1969-12-31 23:59:59.999'"},
      {"TIMESTAMP(6)", "'long'", "1500", "'1970-01-01 00:00:01.5'"},
      {"TIMESTAMP(3)", "'long'", "9223372036825200000", "null"},
      {"TIMESTAMP_LTZ(6)", debezium("string", "ZonedTimestamp"), "'2024-01-01T02:00:00.000001+02:00'",
       "'2024-01-01 00:00:00.000001Z'"},
      {"TIME(3)", debezium("long", "MicroTime"), "61001999", "'00:01:01.001'"},
      {"TIME(3)", debezium("string", "ZonedTime"), "'01:30:00.250001+02:00'", "'23:30:00.25'"},
      {"TIME", debezium("string", "ZonedTime"), "'10:11:12Z'", "'10:11:12'"},
      {"STRING", debezium("int", "Date"), "1", "'1970-01-02'"},
      {"DECIMAL(5, 2)", price, "-1.235", "-1.24"},
      {"DOUBLE", price, "1.235", "1.235"},
      {"DECIMAL(5, 2)", record({"scale 'int'", "value 'bytes'"}, "io.debezium.data.VariableScaleDecimal"), "1.5",
       "1.5"}};
  for (const auto& [sql, type, value, expected] : cases) {
    declare("v " + sql);
    EXPECT_EQ(read(record({"v " + type}), "{'v':" + value + "}"), expected) << type;
  }
}

TEST_F(AvroRegistry, ATimeOutOfRangeIsUnreadable) {
  for (const char* column : {"v TIMESTAMP(3)", "v TIME"}) {
    declare(column);
    EXPECT_NE(read(record({"v 'long'"}), "{'v':1700000000000000}").find("does not fit"), std::string::npos);
  }
}

TEST_F(AvroRegistry, AValueWithoutFieldsIsTheOnlyColumn) {
  declare("k STRING");
  EXPECT_EQ(read("['null','string']", "null"), "null");
  EXPECT_EQ(read("'bytes'", "'YWJj'"), "'abc'");
  EXPECT_EQ(written("['null','bytes','string']"), "{'string':'abc'}");
  EXPECT_EQ(written("'bytes'"), "'YWJj'");
}

TEST_F(AvroRegistry, TheDerivedSchemaIsFlinks) {
  declare("a TIMESTAMP(3) NOT NULL, b ARRAY<ROW<c DECIMAL(5, 0) NOT NULL>>");
  EXPECT_EQ(plain(*avro_writer_schema(format_, table_.value_fields())),
            "{'type':'record','name':'record','namespace':'org.apache.flink.avro.generated','fields':[{'name':'a','"
            "type':{'type':'long','logicalType':'timestamp-millis'}},{'name':'b','type':['null',{'type':'array','items'"
            ":['null',{'type':'record','name':'record_b','fields':[{'name':'c','type':{'type':'bytes','logicalType':'"
            "decimal','precision':5,'scale':0}}]}]}],'default':null}]}");
}

TEST_F(AvroRegistry, RowsAreWrittenInTheDeclaredSchemaOrRefused) {
  declare("e STRING, t TIMESTAMP(3), d DECIMAL(5, 1)");
  const std::string from = record({"e ['null','string']", "t 'long'", "d 'double'"});
  const std::string to = record(
      {"d {'type':'fixed','name':'F','size':4,'logicalType':'decimal','precision':3,'scale':2}",
       "more 'int','default':7", "t [{'type':'long','logicalType':'timestamp-micros'},'null']",
       "e {'type':'enum','name':'E','symbols':['A','B']}"});
  read(from, "{'e':'B','t':1,'d':-1.5}");
  EXPECT_EQ(written(to), "{'d':-1.50,'more':7,'t':'1970-01-01T00:00:00.001000Z','e':'B'}");
  EXPECT_EQ(written(record({"e 'int'"})), "the schema has int for `e`, which is STRING");
  EXPECT_EQ(written(record({"e 'string'"})), "the schema lacks the field `t`; add it, or remove the column");
  for (const char* row : {"{'e':'C','t':1,'d':1}", "{'t':1,'d':1}", "{'e':'A','t':1,'d':10}"}) {
    read(from, row);
    EXPECT_NE(written(to).find("which cannot hold"), std::string::npos) << row;
  }
}

TEST_F(AvroRegistry, ChangeEventsGiveTheirRowsAndMetadata) {
  declare("db STRING METADATA FROM 'value.source.database' VIRTUAL, id INT PRIMARY KEY NOT ENFORCED, v STRING NOT NULL",
          "", Envelope::debezium);
  const std::string event = record({"before ['null'," + record({"id 'int'", "v ['null','string']"}, "V") + "]",
                                    "after ['null','V']",
                                    "source " + record({"db 'string'"}, "S") + ",'default':{'db':'x'}", "op 'string'"});
  EXPECT_EQ(read(event, "{'op':'d','before':{'id':1}}"), "- 'x' 1 null");
  EXPECT_EQ(read(event, "{'op':'c'}"), "the change event has no row in `after`");
  EXPECT_EQ(read(event, "{'op':'u','before':{'id':1,'v':'a'},'after':{'id':2,'v':'b'}}"), "- 'x' 1 'a' + 'x' 2 'b'");
  EXPECT_EQ(read(event, "{'op':'u','before':{'id':2,'v':'a'},'after':{'id':2,'v':'b'}}"), "'x' 2 'b'");
  EXPECT_EQ(read(event, "{'op':'u','after':{'id':2,'v':'c'}}"), "'x' 2 'c'");
  EXPECT_TRUE(decoder_->lacks_old_row());
  EXPECT_EQ(written(""), "{'before':null,'after':{'id':2,'v':'c'},'op':'c'}");
  EXPECT_EQ(written(event, RowKind::deletion), "{'before':{'id':2,'v':'c'},'after':null,'source':{'db':'x'},'op':'d'}");
  format_.schema.clear();
  EXPECT_EQ(read(*avro_writer_schema(format_, table_.value_fields()), "{'op':'c','after':{'id':3,'v':'d'}}"),
            "null 3 'd'");
}

TEST_F(AvroRegistry, ColumnsFollowFromASchemaAndReadWhatItShows) {
  const std::string type = "[" + record({"a ['null','R']", "b {'type':'array','items':['null','long']}", "c 'int'"}) +
                           "," +
                           record({"c 'boolean'", "d {'type':'long','logicalType':'timestamp-micros'}",
                                   "e {'type':'map','values':'null'}"},
                                  "S") +
                           "]";
  std::string columns;
  for (const TableColumn& c : avro_reading({parsed(type)}, {}).columns)
    columns += ", " + c.name + ' ' + type_name(c.type);
  EXPECT_EQ(columns, ", a STRING, b ARRAY<BIGINT>, c STRING, d TIMESTAMP_LTZ(6), e MAP<STRING, STRING>");
  declare(columns.substr(1));
  EXPECT_EQ(read(type, "{'b':[1,null],'c':2}"), "null [1,null] '2' null null");
  SplitMix64 random(1);
  for (int i = 0; i < 5000; ++i) {
    bytes_.resize(schema::kPrefixBytes);
    for (auto n = random.below(10); n > 0; --n)
      bytes_ += static_cast<char>(random.chance(1, 5) ? random.next() : 2 * random.below(2));
    const bool decoded = decoder_->decode(bytes_, bytes_.size(), 0) == RecordDecoder::Outcome::decoded;
    EXPECT_TRUE(decoded || !source_->all[0]->to_json(bytes_.substr(schema::kPrefixBytes))) << i;
  }
}

TEST_F(AvroRegistry, ElementsWithoutBytesAreLimited) {
  for (const char* columns : {"a ARRAY<INT>", "b INT"}) {
    declare(columns);
    read(record({"a {'type':'array','items':'null'}"}), "{'a':[]}");
    EXPECT_NE(rows(bytes_.insert(schema::kPrefixBytes, "\xFE\xFF\xFF\xFF\xFF\x01")).find("too much data"),
              std::string::npos);
  }
}

}  // namespace
}  // namespace weir::processor
