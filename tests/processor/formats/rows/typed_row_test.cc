#include "processor/formats/rows/typed_row.h"

#include <gtest/gtest.h>

#include <deque>
#include <numeric>
#include <random>

#include "processor/formats/json/json_decoder.h"
#include "processor/formats/tables/table_writer.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

struct TypedColumnCase {
  std::string type;
  std::vector<std::string> values;  // as JSON
};

/// A decoder gives the fields of a ROW as columns of their own; an output gets them with the ROW.
const Vector* with_its_fields(const TableColumn& column, size_t number, const JsonDecoder& decoder,
                              std::deque<Vector>& store) {
  Vector& out = store.emplace_back(*decoder.columns()[number]);
  for (const TableColumn& f : column.fields)
    out.fields.push_back(with_its_fields(f, static_cast<size_t>(f.number), decoder, store));
  return &out;
}

TEST(TypedRow, HoldsWhatTheJsonOfTheRowHolds) {
  const std::vector<TypedColumnCase> cases = {{"BOOLEAN", {"true", "false"}},
                                              {"BIGINT", {"9007199254740993", "-9223372036854775808", "123"}},
                                              {"FLOAT", {"0.1", "\"Infinity\""}},
                                              {"DOUBLE", {"1e-300", "-0.0", "\"NaN\"", "\"-Infinity\""}},
                                              {"DECIMAL(38, 2)", {"100", "123456789012345678901234567890123456.78"}},
                                              {"STRING", {R"("")", R"("{\"a\n\\\u0000ü")", R"("\"q\"")"}},
                                              {"BYTES", {R"("AAEC/w==")", R"("")"}},
                                              {"DATE", {R"("2024-02-29")"}},
                                              {"TIME", {R"("23:59:58")"}},
                                              {"TIMESTAMP(3)", {R"("1969-12-31 23:59:59.999")"}},
                                              {"TIMESTAMP_LTZ(9)", {R"("2024-01-01 00:00:00.123456789Z")"}},
                                              {"ARRAY<DECIMAL(30, 1)>", {"[]", "[12345678901234567890123.5,null]"}},
                                              {"MAP<STRING, INT>", {R"({"a}":1})"}},
                                              {"ROW<a INT, b ROW<c STRING>>", {R"({"a":1,"b":{"c":"x"}})", "{}"}}};
  std::string columns;
  for (size_t c = 0; c < cases.size(); ++c) columns += (c ? ", c" : "c") + std::to_string(c) + " " + cases[c].type;
  const auto job = compile("CREATE TABLE i (" + columns +
                           ") WITH ('connector'='kafka', 'topic'='i', 'format'='json');" + "CREATE TABLE o (" +
                           columns + ") WITH ('connector'='jdbc', 'url'='db', 'table-name'='t');" +
                           "INSERT INTO o SELECT * FROM i");
  ASSERT_TRUE(job.ok()) << job.error().message();
  const Table &input = job->inputs[0].table, &output = job->outputs[0].table;
  std::vector<int> all(input.value_types().size());
  std::iota(all.begin(), all.end(), 0);
  JsonDecoder decoder({}, input.value_fields(), all.size(), all);
  TypedRow row(output.value_fields());
  std::mt19937 random(1);
  for (int round = 0; round < 200; ++round) {
    std::string record;
    for (size_t c = 0; c < cases.size(); ++c) {
      const size_t pick = random() % (cases[c].values.size() + 1);
      record += (c ? ",\"c" : "{\"c") + std::to_string(c) + "\":" + (pick ? cases[c].values[pick - 1] : "null");
    }
    record += '}';
    ASSERT_EQ(decoder.decode(record, record.size(), 0), RecordDecoder::Outcome::decoded) << decoder.failure();
    std::deque<Vector> store;
    std::vector<const Vector*> values(cases.size());
    for (size_t c = 0; c < cases.size(); ++c) values[c] = with_its_fields(input.columns[c], c, decoder, store);
    std::string typed, json;
    TableWriter(output).append(typed, values, 0);
    TableWriter(output, true).append(json, values, 0);
    ASSERT_NE(typed[0], '{');
    for (const std::string* bytes : {&typed, &json}) {
      ASSERT_TRUE(row.read(*bytes).ok()) << json;
      ASSERT_EQ(row.json(), json);
    }
  }
}

}  // namespace
}  // namespace weir::processor
