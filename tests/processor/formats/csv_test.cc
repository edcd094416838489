// The cases of Flink's CsvRowDataSerDeSchemaTest.
#include <gtest/gtest.h>

#include "processor/formats/tables/table_reader.h"
#include "processor/formats/tables/table_writer.h"

namespace weir::processor {
namespace {

Table table_of(Type type, CsvFormat format) {
  Table t;
  t.name = "t";
  t.columns = {{"f0", kString, nullptr}, {"f1", type, nullptr}, {"f2", kString, nullptr}};
  t.format = format;
  return t;
}

/// The record read and written again; "none" or "error: …" if it gives no row.
std::string again(const Table& table, std::string_view record) {
  TableReader reader(table, {0, 1, 2});
  auto outcome = reader.decode(record, record.size(), 0);
  if (outcome == TableReader::Outcome::skipped || outcome == TableReader::Outcome::dropped) return "none";
  if (outcome == TableReader::Outcome::failed) return "error: " + reader.failure();
  std::string out;
  TableWriter(table).append(out, reader.columns(), 0);
  return out;
}

TEST(Csv, ValuesAreReadAndWrittenAsFlink) {
  CsvFormat nulls;
  nulls.null_literal = "null";
  for (auto [type, field] :
       std::vector<std::pair<Type, std::string>>{{kString, "null"},
                                                 {kString, "\"This is a test.\""},
                                                 {kString, "\"This is a test\n\r.\""},
                                                 {kBoolean, "true"},
                                                 {kBoolean, "null"},
                                                 {{TypeKind::tinyint}, "124"},
                                                 {{TypeKind::smallint}, "10000"},
                                                 {kInt, "1234567"},
                                                 {kBigint, "12345678910"},
                                                 {{TypeKind::float_}, "0.33333334"},
                                                 {kDouble, "0.33333333332"},
                                                 {{TypeKind::decimal, 38, 25}, "1234.0000000000000000000000001"},
                                                 {{TypeKind::decimal, 38, 0}, "123400000000000000000000000001"},
                                                 {kDate, "2018-10-12"},
                                                 {{TypeKind::time}, "12:12:12"},
                                                 {{TypeKind::time, 3}, "12:12:12.232"},
                                                 {{TypeKind::time, 1}, "12:12:12.2"},
                                                 {{TypeKind::timestamp}, "\"2018-10-12 12:12:12\""},
                                                 {{TypeKind::timestamp_ltz}, "\"1970-01-01 00:02:03Z\""},
                                                 {kBytes, "awML"}})
    EXPECT_EQ(again(table_of(type, nulls), "BEGIN," + field + ",END"), "BEGIN," + field + ",END") << type_name(type);
}

TEST(Csv, DelimitersQuotesAndEscapesCanBeChosen) {
  CsvFormat f;
  f.delimiter = ';', f.quote = '\'', f.escape = '*';
  EXPECT_EQ(again(table_of(kString, f), "B;123*'4**;E"), "B;'123''4**';E");
  EXPECT_EQ(again(table_of(kString, f), "B;'a;b*'c';E"), "B;'a;b''c';E");
  EXPECT_EQ(again(table_of(kInt, f), "B;       12          ;E\n"), "B;12;E");
  f = {};
  f.quote.reset();
  EXPECT_EQ(again(table_of(kString, f), "B,\"a b,E"), "B,\"a b,E");
  EXPECT_EQ(again(table_of({TypeKind::decimal, 8, 2}, {.delimiter = ';'}), "B;100;E"), "B;100.00;E");
  EXPECT_EQ(again(table_of({TypeKind::decimal, 8, 2}, {.short_decimals = true}), "B,100,E"), "B,1E+2,E");
}

TEST(Csv, BrokenRecordsAreErrorsOrSkipped) {
  CsvFormat f;
  EXPECT_EQ(again(table_of(kInt, f), "Test,null,Test"), "error: field `f1` is not a valid INT: \"null\"");
  EXPECT_EQ(again(table_of(kInt, f), "Test,1"), "error: it has 2 fields for 3 columns");
  EXPECT_EQ(again(table_of(kInt, f), "Test,1,Test,Test"), "error: it has more fields than the 3 columns");
  EXPECT_EQ(again(table_of(kInt, f), "\"Test,1,Test").substr(0, 15), "error: field 1 ");
  EXPECT_EQ(again(table_of(kInt, f), "#Test,12,Test"), "\"#Test\",12,Test");
  f.ignore_parse_errors = true;
  EXPECT_EQ(again(table_of(kInt, f), "Test,null,Test"), "Test,,Test");
  EXPECT_EQ(again(table_of(kInt, f), "Test"), "Test,,");
  EXPECT_EQ(again(table_of(kInt, f), "Test,12,Test,Test"), "none");
  f.allow_comments = true;
  EXPECT_EQ(again(table_of(kInt, f), "#Test,12,Test"), "none");
}

TEST(Csv, LinesOfASpreadsheetGiveTheRowsOfCleanOnes) {
  CsvFormat f;
  for (const char* saved : {"\uFEFFB,1,E", "\uFEFF\"B\",1,E", "B,1,E,", "B,1,E,\r"})
    EXPECT_EQ(again(table_of(kInt, f), saved), "B,1,E");
  EXPECT_EQ(again(table_of(kInt, f), "B,1,E,,"), "error: it has more fields than the 3 columns");
  EXPECT_EQ(again(table_of(kInt, f), "K\xF6ln,1,E"),
            "error: field `f0` is not UTF-8; save the file with the encoding UTF-8");
  EXPECT_EQ(again(table_of(kInt, f), "B;1;E"),
            "error: it has 1 fields for 3 columns; if `;` separates the fields, set 'csv.field-delimiter' = ';'");
  f.delimiter = '\t';
  EXPECT_EQ(again(table_of(kString, f), "\t\t"), "\t\t");
}

TEST(Csv, AHeaderIsSkippedByOptionIfItHasTheOrderOfTheColumns) {
  CsvFormat f;
  f.no_header = true;
  EXPECT_EQ(again(table_of(kString, f), "f0,f1,f2"), "f0,f1,f2");
  EXPECT_EQ(again(table_of(kInt, f), "f0,f1,f2"),
            "error: field `f1` is not a valid INT: \"f1\"; if this is a header, set 'csv.header' = 'true'");
  f = {.ignore_parse_errors = true, .header = true};
  EXPECT_EQ(again(table_of(kString, f), "\uFEFFF 0,\"f1\",F_2,"), "none");
  EXPECT_EQ(again(table_of(kString, f), "sep=,"), "none");
  EXPECT_EQ(again(table_of(kString, f), "f0,f1,x"), "none");
  EXPECT_EQ(again(table_of(kString, f), "f0,y,x"), "f0,y,x");
  EXPECT_EQ(again(table_of(kString, f), "f0,f2,f1"),
            "error: its header has `f2` where the table has `f1`; declare the columns in the order of the header");
}

TEST(Csv, AHeaderIsNoRowWithoutTheOptionEither) {
  for (const Type type : {kString, kInt}) {
    for (const CsvFormat& f : {CsvFormat{}, CsvFormat{.ignore_parse_errors = true}}) {
      EXPECT_EQ(again(table_of(type, f), "\uFEFF\"F0\",f1,f2"), "none");
      EXPECT_TRUE(again(table_of(type, f), "f2,f1,other").starts_with("error: its header has `f2`"));
    }
    EXPECT_TRUE(again(table_of(type, {}), "other,f1,f2").starts_with("error: it looks like a header"));
  }
  EXPECT_EQ(again(table_of(kInt, {}), "f0,1,f2"), "f0,1,f2");
  EXPECT_EQ(again(table_of(kString, {}), "f1,f2,Bob"), "f1,f2,Bob");
  EXPECT_TRUE(again(table_of(kString, {}), "f1,f2,f0").ends_with("or set 'csv.header' = 'false' if this is a row"));
  Table letters = table_of(kString, {});
  for (size_t i = 0; i < 3; ++i) letters.columns[i].name = std::string(1, "abc"[i]);
  EXPECT_EQ(again(letters, "a,b,c"), "a,b,c");
}

TEST(Csv, AnotherDelimiterGivesNoRowOfNulls) {
  Table table = table_of(kString, {.ignore_parse_errors = true});
  for (const char* record : {"B;1;E", "B\t1\tE", "B|1|E", "B;1,5;E"}) EXPECT_EQ(again(table, record), "none") << record;
  for (const char* record : {"7,Action|Comedy|Drama", "7,\"a;b;c\"", "\"a;b;c\",7"})
    EXPECT_NE(again(table, record), "none") << record;
  table.columns[0].type = kInt;
  EXPECT_EQ(again(table, "1:a:b"), "none");
  EXPECT_EQ(again(table, "1"), "1,,");
}

TEST(Csv, AnInstantIsReadAsProgramsExportIt) {
  for (const std::string time :
       {"2024-03-05 08:00:00+00", "2024-03-05 10:00:00+02", "2024-03-05 10:00:00+0200", "2024-03-05T10:00:00.000+02:00",
        "2024-03-05T08:00Z", "2024-03-05 02:30:00 -05:30", "2024-03-05 08:00:00 UTC", "2024-03-05 08:53:28+00:53:28"})
    for (const Type type : {kTimestampLtz3, Type{TypeKind::fine_timestamp_ltz, 6}})
      EXPECT_EQ(again(table_of(type, {}), "B," + time + ",E"), "B,\"2024-03-05 08:00:00Z\",E") << time;
  EXPECT_EQ(again(table_of({TypeKind::fine_timestamp_ltz, 6}, {}), "B,2024-03-05 00:00:00.123456+01,E"),
            "B,\"2024-03-04 23:00:00.123456Z\",E");
  for (const std::string offset : {"+2", "+19", "+02:", "+02:60", "+020", "+", " CET", "Z+01", "+01Z"})
    EXPECT_TRUE(again(table_of(kTimestampLtz3, {}), "B,2024-03-05 08:00:00" + offset + ",E").starts_with("error"))
        << offset;
  EXPECT_TRUE(again(table_of(kTimestampLtz3, {}), "B,2024-03-05 08:00:00,E").ends_with("as TIMESTAMP"));
  EXPECT_TRUE(again(table_of(kTimestamp3, {}), "B,2024-03-05 08:00:00+01,E").ends_with("as TIMESTAMP_LTZ"));
}

TEST(Csv, OptionsMakeReadingLooserOrStricter) {
  EXPECT_EQ(again(table_of(kString, {.trim_spaces = true}), " B , \"a \" ,E "), "B,\"a \",E");
  EXPECT_EQ(again(table_of(kInt, {.empty_is_null = true}), "B,,E"), "B,,E");
  EXPECT_EQ(again(table_of(kInt, {.ignore_more_fields = true}), "B,1,E,x,\"y"), "B,1,E");
  EXPECT_EQ(again(table_of(kInt, {.allow_trailing_delimiter = false}), "B,1,E,"),
            "error: it has more fields than the 3 columns");
  EXPECT_EQ(again(table_of(kInt, {.ignore_parse_errors = true, .needs_all_fields = true}), "B,1"), "none");
}

}  // namespace
}  // namespace weir::processor
