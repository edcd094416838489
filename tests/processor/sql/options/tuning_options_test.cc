#include "processor/sql/options/tuning_options.h"

#include <gtest/gtest.h>

#include "processor/sql/binders/binder.h"
#include "processor/sql/stored_script.h"
#include "processor/table/topic_set.h"

namespace weir::processor {
namespace {

std::string copy_with_options(const std::string& options, const std::string& of_output = "'topic'='out'") {
  return "CREATE TABLE i (n INT) WITH ('connector'='kafka', 'format'='csv', " + options +
         "); CREATE TABLE o (n INT) WITH ('connector'='kafka', 'format'='csv', " + of_output +
         "); INSERT INTO o SELECT * FROM i;";
}

Table input_with_options(const std::string& options) {
  return compile(copy_with_options(options)).value().inputs[0].table;
}

TEST(TuningOptions, AreTaken) {
  std::vector<std::string> scripts;
  for (const char* options : {"'topic'='a', 'topic'='b'", "'topic'='a;b'", "'topic-pattern'='a.*'",
                              "'topic'='a', 'sink.semantic'='EXACTLY_ONCE'", "'topic'='a', 'scan.parallelism'='4'",
                              "'topic'='a', 'sink.buffer-flush.interval'='1s'", "'topic'=U&'a'",
                              "'topic'='a', 'scan.startup.mode'='group-offsets', 'properties.group.id'='g'"})
    scripts.push_back(copy_with_options(options));
  for (const char* first : {"SET execution.planner = blink;", "CREATE DATABASE d;", "CREATE FUNCTION f AS 'a.B';",
                            "CREATE TABLE p WITH ('connector'='print', 'sink.parallelism'='1') AS SELECT 1 AS n;"})
    scripts.push_back(first + copy_with_options("'topic'='a'"));
  for (const std::string& script : scripts) EXPECT_TRUE(compile(script).ok()) << script;
}

TEST(TuningOptions, GiveNotesButNoWarnings) {
  const std::string script = copy_with_options("'topic'='a', 'topic'='b', 'scan.parallelism'='4'");
  EXPECT_EQ(compile(script)->inputs[0].table.topic, "b");
  EXPECT_TRUE(compile(script)->warnings.empty());
  EXPECT_EQ(option_notes(script),
            (std::vector<std::string>{"1:80: option 'topic' of `i` is set twice; the last value counts",
                                      ("1:93: option 'scan.parallelism' has no effect here: 'parallelism.default' sets "
                                       "the workers, and the rows do not depend on their number")}));
}

TEST(TableOptions, FormatCountsBesideValueFormat) {
  const std::string same = copy_with_options("'topic'='a', 'value.format'='csv', 'value.csv.field-delimiter'=';'");
  EXPECT_EQ(std::get<CsvFormat>(compile(same).value().inputs[0].table.format).delimiter, ';');
  EXPECT_EQ(option_notes(same).size(), 1U);
  const std::string plain = copy_with_options("'topic'='a'"), tables = plain.substr(0, plain.find("INSERT"));
  const CompiledJob last = compile(tables +
                                   "CREATE TABLE l (n INT) WITH ('connector'='kafka', 'topic'='l', "
                                   "'value.format'='raw', 'format'='csv', 'csv.field-delimiter'=';');"
                                   "CREATE TABLE p (n INT) WITH ('connector'='print'); INSERT INTO p SELECT * FROM l")
                               .value();
  EXPECT_EQ(std::get<CsvFormat>(last.inputs[0].table.format).delimiter, ';');
  for (const char* rest : {"INSERT INTO o SELECT * FROM i /*+ OPTIONS('value.format'='raw') */",
                           "CREATE TABLE l WITH ('value.format'='raw') LIKE i; INSERT INTO o SELECT * FROM l"})
    EXPECT_NE(compile(tables + rest).error().detail.find("are both set"), std::string::npos) << rest;
  const CompiledJob older = compile(copy_with_options("'topic'='a', 'value.format'='raw'"), Dialect::v0_2).value();
  EXPECT_TRUE(std::holds_alternative<RawFormat>(older.inputs[0].table.format));
}

TEST(TableOptions, AStoredJobThatNeedsItsValueFormatKeepsIt) {
  for (const std::string options : {"'value.format'='json'", "'value.format'='json', 'json.ignore-parse-errors'='true'",
                                    "'value.format'='debezium-json'"}) {
    const std::string script = "CREATE TABLE i (n INT) WITH ('connector'='kafka', 'topic'='a', 'format'='csv', " +
                               options +
                               "); CREATE TABLE o (n INT) WITH ('connector'='print'); INSERT INTO o SELECT * FROM i;";
    EXPECT_NE(compile(script).error().detail.find("'format' = 'csv' and 'value.format'"), std::string::npos);
    const CompiledJob job = compile_stored(script_to_store(script)).value();
    EXPECT_TRUE(std::holds_alternative<JsonFormat>(job.inputs[0].table.format));
    EXPECT_NE(job.warnings.back().find("This job uses 'value.format'"), std::string::npos);
  }
}

TEST(TableOptions, MayHaveUnicodeEscapes) {
  EXPECT_EQ(std::get<CsvFormat>(input_with_options(R"('topic'='a', 'csv.null-literal'=U&'\0001\\\00e4')").format)
                .null_literal,
            "\x01\\ä");
  for (const std::string bad : {"\\", "\\12", "\\D800", "\\00g0"})
    EXPECT_FALSE(compile_any("SELECT U&'" + bad + "'").ok()) << bad;
}

TEST(TopicSet, NamesWhatRightsAreNeededOn) {
  using Names = std::vector<std::string>;
  EXPECT_EQ(guarded_topics(input_with_options("'topic'='b; a;b;'")), (Names{"a", "b"}));
  for (const auto& [pattern, prefix] : std::map<std::string, std::string>{{"shop-.*", "shop-"},
                                                                          {"^shop\\.[a-z]+$", "shop."},
                                                                          {"shop|vault", ""},
                                                                          {"shops?", "shop"},
                                                                          {"(?i)shop", ""}})
    EXPECT_EQ(guarded_topics(input_with_options("'topic-pattern'='" + pattern + "'")), Names{prefix + "* (prefix)"});
  EXPECT_EQ(topics_among(input_with_options("'topic-pattern'='.*s'"), {"__weir_jobs", "shop", "shops"}),
            Names{"shops"});
  EXPECT_EQ(input_with_options("'topic'='a', 'properties.group.id'='g'").source.group, "");
}

TEST(TopicSet, RefusesWhatCannotWork) {
  for (const char* options : {"'topic'='a;out'", "'topic-pattern'='o.*'", "'topic-pattern'='('", "'topic'=';'",
                              "'topic'='a;b c'", "'topic'='a;__weir_jobs'", "'topic'='a', 'topic-pattern'='a'",
                              "'topic-pattern'='a.*', 'errors.deadletterqueue.topic.name'='a-errors'",
                              "'topic'='a', 'scan.startup.mode'='group-offsets'",
                              ("'topic'='a;b', 'scan.startup.mode'='specific-offsets', "
                               "'scan.startup.specific-offsets'='partition:0,offset:1'")})
    EXPECT_FALSE(compile(copy_with_options(options)).ok()) << options;
  EXPECT_FALSE(compile(copy_with_options("'topic'='b c'")).ok());
  EXPECT_FALSE(compile(copy_with_options("'topic'='a'", "'topic'='b;c'")).ok());
}

}  // namespace
}  // namespace weir::processor
