#include "processor/sql/samples/schema_sample.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <numeric>

#include "processor/formats/json/json_values.h"
#include "processor/formats/schema_source.h"
#include "processor/formats/tables/table_reader.h"
#include "processor/sql/binders/binder.h"
#include "processor/sql/samples/topic_sample.h"

namespace weir::processor {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// A topic's records, and a registry with their schemas. Its JSON has ' for ".
class TopicWithSchemas : public testing::Test {
 protected:
  struct Schemas : schema::Registry, SchemaSource {
    Result<schema::SchemaPtr> by_id(schema::SchemaId id) override { return all.at(static_cast<size_t>(id - 1)); }
    Result<Entry> latest(const std::string& /*subject*/) override { return Entry{last, *by_id(last)}; }
    Result<schema::SchemaId> add(const std::string& /*subject*/, schema::Kind kind, const std::string& text) override {
      return id_of(kind, text);
    }
    Result<schema::SchemaId> find(const std::string& /*subject*/, schema::Kind /*kind*/,
                                  const std::string& /*text*/) override {
      return ErrorCode::not_found;
    }
    std::vector<Entry> versions(bool /*needed*/) override { return {}; }
    Result<schema::SchemaId> id_of(schema::Kind kind, const std::string& text) override {
      all.push_back(schema::parse(kind, text).value());
      return last = static_cast<schema::SchemaId>(all.size());
    }
    std::vector<schema::SchemaPtr> all;
    schema::SchemaId last = 0;
  };

  static std::string json(std::string text) {
    std::ranges::replace(text, '\'', '"');
    std::ranges::replace(text, '`', '\'');
    return text;
  }
  /// Each field is a name, a blank, and what follows "type":.
  static std::string record(const std::string& name, const std::vector<std::string>& fields) {
    std::string out;
    for (const std::string& f : fields)
      out += (out.empty() ? "{'name':'" : ",{'name':'") + f.substr(0, f.find(' ')) +
             "','type':" + f.substr(f.find(' ')) + '}';
    return "{'type':'record','name':'" + name + "','fields':[" + out + "]}";
  }
  static std::string decimal(int precision, int scale) {
    return "{'type':'bytes','logicalType':'decimal','precision':" + std::to_string(precision) +
           ",'scale':" + std::to_string(scale) + "}";
  }

  void add_schema(const std::string& text, schema::Kind kind = schema::Kind::avro) {
    ASSERT_TRUE(schemas_->id_of(kind, json(text)).ok());
  }
  void write(const std::string& value, const std::string& message = "") {
    schema::append_prefix(records_.emplace_back(), schemas_->last);
    records_.back() += schemas_->all.back()->from_json(json(value), message).value();
  }
  void add(const std::string& text, const std::string& value) {
    add_schema(text);
    write(value);
  }

  /// The values of each record, or why it is unreadable.
  std::vector<std::string> rows() {
    SchemaSample values;
    for (const std::string& bytes : records_) values.add(bytes);
    const SchemaColumns found = values.columns(*schemas_, "t-value").value();
    TopicSample sample;
    sample.use_schemas(found, {});
    const auto job = compile_any(sample.declaration("t").sql + "SELECT * FROM t");
    if (!job) return {job.error().detail};
    Table table = job->inputs[0].table;
    registry_of(table.format)->source = schemas_;
    if (auto* protobuf = std::get_if<ProtobufFormat>(&table.format)) protobuf->exact_types = true;
    std::vector<int> wanted(found.columns.size());
    std::iota(wanted.begin(), wanted.end(), 0);
    TableReader reader(table, wanted);
    std::vector<std::string> out;
    for (const std::string& bytes : records_) {
      const bool decoded = reader.decode(bytes, bytes.size(), 0) == TableReader::Outcome::decoded;
      std::string& row = out.emplace_back(decoded ? "" : reader.failure());
      for (size_t c = 0; decoded && c < wanted.size(); ++c) {
        if (reader.columns()[c]->null[0]) continue;
        row += (row.empty() ? "" : " ") + table.columns[c].name + "=";
        append_json_value(row, *reader.columns()[c], 0, {});
      }
      std::erase(row, '"');
    }
    return out;
  }

  std::shared_ptr<Schemas> schemas_ = std::make_shared<Schemas>();
  std::vector<std::string> records_;
};

TEST_F(TopicWithSchemas, TheNewestSchemaIsTheReaders) {
  const auto lines = [](const std::vector<std::string>& fields) {
    return "lines {'type':'array','items':['null'," + record("shop.Line", fields) + "]}";
  };
  add(record("Sale", {"n 'int'", "client 'string'", "e {'type':'enum','name':'E','symbols':['A','B']}", "gone 'int'",
                      "t 'long'", lines({"sku 'int'"})}),
      "{'n':1,'client':'Ann','e':'B','gone':0,'t':1500000,'lines':[{'sku':7}]}");
  add(record("Sale", {"n 'double'", "customer 'string','aliases':['client']", "note 'string','default':'it`s'",
                      "e {'type':'enum','name':'E','symbols':['A','Z'],'default':'Z'}",
                      "t {'type':'long','logicalType':'timestamp-micros'}",
                      lines({"id 'long','aliases':['sku']", "pieces ['int','null'],'default':1"})}),
      "{'n':2.5,'customer':'Bob','note':'','e':'A','t':0,'lines':[]}");
  EXPECT_THAT(rows(), ElementsAre("n=1.0 customer=Ann note=it's e=B t=1970-01-01 00:00:01.5Z lines=[{id:7,pieces:1}]",
                                  "n=2.5 customer=Bob note= e=A t=1970-01-01 00:00:00Z lines=[]"));
}

TEST_F(TopicWithSchemas, NoSymbolBecomesTheDefaultOfItsEnum) {
  const auto version = [](const std::string& symbols) {
    return record(
        "R", {"n 'int','default':1", "e {'type':'enum','name':'E','default':'UNKNOWN','symbols':" + symbols + "}"});
  };
  add(version("['UNKNOWN','PAID']"), "{'n':1,'e':'PAID'}");
  add(version("['UNKNOWN','PAID','REFUNDED']"), "{'n':2,'e':'REFUNDED'}");
  schemas_->last = 1;
  EXPECT_THAT(rows(), ElementsAre("n=1 e=PAID", "n=2 e=REFUNDED"));
}

TEST_F(TopicWithSchemas, TheLastVersionMayHaveALowerId) {
  add(record("R", {"a 'int'", "b 'int','default':5"}), "{'a':1,'b':2}");
  add(record("R", {"a 'int'"}), "{'a':3}");
  schemas_->last = 1;
  EXPECT_THAT(rows(), ElementsAre("a=1 b=2", "a=3 b=5"));
}

TEST_F(TopicWithSchemas, ColumnsAreWideEnoughForAllVersions) {
  const auto version = [](const std::string& number, const std::string& real) {
    return record("R", {"d " + number, "a {'type':'array','items':" + number + "}", "f " + real});
  };
  add(version(decimal(6, 4), "'double'"), "{'d':1.2345,'a':[1.2345],'f':0.1234567891}");
  add(version(decimal(12, 0), "'float'"), "{'d':123456789012,'a':[123456789012],'f':1}");
  add(version(decimal(5, 2), "'float'"), "{'d':1.5,'a':[],'f':1}");
  EXPECT_THAT(rows(), ElementsAre("d=1.2345 a=[1.2345] f=0.1234567891", "d=123456789012 a=[123456789012] f=1.0",
                                  "d=1.5 a=[] f=1.0"));
}

TEST_F(TopicWithSchemas, ADecimalIsExactOrUnreadable) {
  add(record("R", {"old " + decimal(40, 35)}), "{'old':1e-35}");
  write("{'old':1.25}");
  add(record("R", {"d " + decimal(65, 30) + ",'aliases':['old']"}), "{'d':5}");
  write("{'d':250000000}");
  EXPECT_THAT(rows(), ElementsAre(HasSubstr("0001 does not fit"), "d=1.25", "d=5",
                                  HasSubstr("no DECIMAL(38, 30) for field `d` in this Avro record: 250000000.0")));
}

TEST_F(TopicWithSchemas, EachTypeOfRecordHasItsOwnFieldsAndDefaults) {
  const std::string place = "at {'type':'array','items':" + record("Place", {"city 'string'"}) + "}";
  add(record("Order", {"id 'int'", place}), "{'id':1,'at':[{'city':'Oslo'}]}");
  add(record("Refund", {"id 'long'", "why 'string'", place}), "{'id':5000000000,'why':'late','at':[]}");
  add(record("Order", {"id 'int'", "pieces 'int','default':1", place}), "{'id':3,'pieces':2,'at':[]}");
  EXPECT_THAT(rows(),
              ElementsAre("id=1 pieces=1 at=[{city:Oslo}]", "id=5000000000 at=[] why=late", "id=3 pieces=2 at=[]"));
}

TEST_F(TopicWithSchemas, TypesWhoseFieldsAllHaveDefaultsStayApart) {
  add(record("A", {"a 'int','default':1"}), "{'a':7}");
  add(record("B", {"b 'int','default':2"}), "{'b':8}");
  EXPECT_THAT(rows(), ElementsAre("a=7", "b=8"));
}

TEST_F(TopicWithSchemas, EachMessageOfProtobufGivesColumns) {
  add_schema("syntax = 'proto3'; message A { int32 a = 1; } message B { string b = 1; }", schema::Kind::protobuf);
  write("{'a':1}", "A");
  write("{'b':'x'}", "B");
  EXPECT_THAT(rows(), ElementsAre("a=1", "b=x"));
}

TEST_F(TopicWithSchemas, ADecimalOfProtobufIsNotRounded) {
  add_schema("syntax = 'proto3'; import 'confluent/type/decimal.proto'; message M { confluent.type.Decimal d = 1; }",
             schema::Kind::protobuf);
  write("{'d':{'value':'AV0+95gA','scale':12}}");  // 1.500000000000
  write("{'d':{'value':'AOjUpRAB','scale':12}}");  // 1.000000000001
  EXPECT_THAT(rows(), ElementsAre("d=1.5", HasSubstr("does not fit DECIMAL(38, 9)")));
}

}  // namespace
}  // namespace weir::processor
