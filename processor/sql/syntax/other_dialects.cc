#include "processor/sql/syntax/other_dialects.h"

namespace weir::processor {

namespace {

struct Translation {
  std::string_view name, instead;
};

constexpr Translation kFunctions[] = {
    {"ANY_VALUE", "FIRST_VALUE(x)"},
    {"COUNTIF", "COUNT(*) FILTER (WHERE condition)"},
    {"COUNT_DISTINCT", "COUNT(DISTINCT x)"},
    {"COUNT_IF", "COUNT(*) FILTER (WHERE condition)"},
    {"DATEDIFF", "TIMESTAMPDIFF(DAY, from, to)"},
    {"DATEADD", "t + INTERVAL '1' DAY"},
    {"DATE_ADD", "t + INTERVAL '1' DAY"},
    {"DATE_PART", "EXTRACT(HOUR FROM t)"},
    {"DATE_SUB", "t - INTERVAL '1' DAY"},
    {"DATE_TRUNC", "FLOOR(t TO MINUTE)"},
    {"GROUP_CONCAT", "LISTAGG(text, ', ')"},
    {"IIF", "IF(condition, a, b)"},
    {"ISNULL", "COALESCE(a, b), or a IS NULL"},
    {"LEN", "CHAR_LENGTH(text)"},
    {"LENGTH", "CHAR_LENGTH(text)"},
    {"MEDIAN", "PERCENTILE(x, 0.5)"},
    {"NVL", "COALESCE(a, b)"},
    {"PERCENTILE_CONT", "PERCENTILE(x, 0.95)"},
    {"PERCENTILE_DISC", "PERCENTILE(x, 0.95)"},
    {"QUANTILE", "PERCENTILE(x, 0.95)"},
    {"STRING_AGG", "LISTAGG(text, ', ')"},
    {"TIME_BUCKET", "FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '1' MINUTE))"},
    {"TO_CHAR", "DATE_FORMAT(t, 'yyyy-MM-dd')"},
    {"UNIQ", "COUNT(DISTINCT x)"}};

constexpr Translation kTypes[] = {{"BLOB", "BYTES"},
                                  {"BOOL", "BOOLEAN"},
                                  {"BYTEA", "BYTES"},
                                  {"DATETIME", "TIMESTAMP(3)"},
                                  {"FLOAT64", "DOUBLE"},
                                  {"INT32", "INT"},
                                  {"INT64", "BIGINT"},
                                  {"JSON", "STRING"},
                                  {"LONG", "BIGINT"},
                                  {"NUMBER", "DECIMAL(p, s)"},
                                  {"STRUCT", "ROW<name type, …>"},
                                  {"TEXT", "STRING"},
                                  {"TIMESTAMPTZ", "TIMESTAMP_LTZ(3)"},
                                  {"UUID", "STRING"}};

constexpr Translation kWords[] = {{"&", "conditions are joined with AND"},
                                  {":", "an option is written 'key' = 'value', and a cast CAST(a AS type)"},
                                  {"EMIT", "the rows of a query come by themselves; leave it out"},
                                  {"GROUPBY", "write GROUP BY"},
                                  {"HOPPING", "write HOP"},
                                  {"ILIKE", "write LOWER(a) LIKE 'b%'"},
                                  {"ORDERBY", "write ORDER BY"},
                                  {"RLIKE", "write REGEXP(text, pattern)"},
                                  {"SLIDING", "write HOP"},
                                  {"TUMBLING", "write TUMBLE"}};

constexpr std::string_view
    kNoUpdates = "a topic is only appended to; a table with a PRIMARY KEY follows the query that fills it";
constexpr Translation kStatements[] = {
    {"ALTER", "change the CREATE TABLE, and start a new job"},
    {"CATALOG",
     "declare the tables in the script, let Kafka Connect fill the catalog's tables from topics, or run this script on "
     "Flink, which can use Weir's topics"},
    {"DELETE", kNoUpdates},
    {"DESCRIBE", "DESCRIBE t cannot be part of a script; run it by itself"},
    {"LOAD",
     "Weir has no modules: write the functions in Python, or run this script on Flink, which can use Weir's topics"},
    {"MERGE", kNoUpdates},
    {"OR", "leave out OR REPLACE: tables and views end with their script"},
    {"SHOW", "SHOW TABLES and SHOW CREATE TABLE t cannot be part of a script; run them by themselves"},
    {"STREAM", "write CREATE TABLE"},
    {"TOPIC", "CREATE TABLE describes a topic"},
    {"UPDATE", kNoUpdates}};

template <size_t kSize>
std::string_view translate(const Translation (&table)[kSize], std::string_view name) {
  for (const Translation& t : table)
    if (t.name == name) return t.instead;
  return {};
}

}  // namespace

std::string_view instead_of_function(std::string_view name) { return translate(kFunctions, name); }
std::string_view instead_of_type(std::string_view name) { return translate(kTypes, name); }
std::string instead_of_connector(std::string_view name) {
  const char* way = name == "faker" ? "generate rows with 'datagen'"
                    : name.ends_with("-cdc")
                        ? "let Debezium on Kafka Connect write the changes to a topic and read that as 'debezium-json'"
                        : "use a topic and let Kafka Connect copy the rows";
  return std::string(way) + ", or " + kRunOnFlink;
}
std::string hint_instead_of(std::string_view word) {
  const std::string_view instead = translate(kWords, word);
  return instead.empty() ? "" : "; " + std::string(instead);
}
std::string hint_instead_of_statement(std::string_view word) {
  const std::string_view instead = translate(kStatements, word);
  return instead.empty() ? "" : "; " + std::string(instead);
}

}  // namespace weir::processor
