#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "processor/expr/diagnostic.h"

/// A script as written: names are not yet looked up, types not yet known. The binder turns it into plan/.
namespace weir::processor::ast {

struct Name {
  std::string text;
  Position at;
};

struct Option {
  std::string key, value;
  Position key_at, value_at;
};

/// One use of a table, with the options that /*+ OPTIONS(…) */ sets for it.
struct TableName : Name {
  std::vector<Option> hints;
};

struct TypeName {
  std::string name;  // upper case: BIGINT, VARCHAR, TIMESTAMP, TIMESTAMP_LTZ, …
  std::vector<int64_t> arguments;
  Position at;
  std::vector<Name> field_names;  // of ROW
  std::vector<TypeName> parts;    // of ROW: of its fields; of ARRAY: its elements; of MAP: keys, values
  bool not_null = false;
};

/// The name of every call of a function that the script declares. "LANGUAGE identifier" precedes its arguments, and its
/// RETURNING type is that of the declaration.
inline constexpr const char* kUserFunction = "USER FUNCTION";

enum class ExprKind {
  column,
  integer,
  decimal,
  string,
  boolean,
  null,
  interval,
  months,     // an interval of `number` months
  timestamp,  // also DATE and TIME: type.name
  field,      // args[0].text
  item,       // args[0][args[1]]
  unary,      // text: "-" or "NOT"
  binary,     // text: + - * / % || = <> < <= > >= AND OR OVERLAPS
  is,         // text: NULL, TRUE, FALSE, UNKNOWN, DISTINCT (args[1]), JSON (args[1]: its kind); negated
  in,         // args[0] in args[1…]
  between,    // args: value, low, high; text: SYMMETRIC or nothing
  like,       // args: value, pattern [, escape]; text: SIMILAR TO or nothing
  case_,      // args: [operand,] when, then, when, then … [else]
  cast,       // text: CAST or TRY_CAST
  subquery,   // select; text: EXISTS or nothing
  call,
};

struct Expr;
struct Select;
using ExprPtr = std::unique_ptr<Expr>;

struct SortKey {
  ExprPtr expr;
  bool descending = false;
  std::optional<bool> nulls_first;  // as written
};

/// OVER (PARTITION BY … ORDER BY …), or a definition behind WINDOW.
struct Over {
  Position at;
  std::vector<ExprPtr> partition_by;
  std::vector<SortKey> order_by;
  bool has_frame = false;
  bool rows = false;  // ROWS, not RANGE
  ExprPtr preceding;  // none: UNBOUNDED
};

struct Expr {
  ExprKind kind = ExprKind::null;
  Position at;
  std::string text;       // name, operator, literal
  std::string qualifier;  // t of t.column
  int64_t number = 0;     // integer; milliseconds of an interval
  std::vector<ExprPtr> args;
  int height = 1;            // of the tree, this node included
  bool negated = false;      // is, in, between, like
  bool has_operand = false;  // case
  bool has_else = false;     // case
  bool star = false;         // COUNT(*)
  bool distinct = false;
  bool null_on_null = false;             // JSON_ARRAYAGG(x NULL ON NULL), JSON_OBJECTAGG(…)
  ExprPtr filter;                        // FILTER (WHERE …)
  std::shared_ptr<const Over> over;      // shared by those that name the same one of WINDOW
  std::shared_ptr<const Select> select;  // of a subquery
  TypeName type;                         // cast; RETURNING type of a call
  std::string trim_ends;                 // BOTH, LEADING, TRAILING of TRIM(… FROM …)
};

struct Column {
  Name name;
  TypeName type;
  ExprPtr computed;              // name AS expr
  std::optional<Name> metadata;  // METADATA [FROM 'key']
  bool is_virtual = false;
};

/// LIKE other [(EXCLUDING …)]
struct Like {
  Name table;
  std::vector<std::string> excluded;  // upper case: OPTIONS, WATERMARKS, …
};

struct CreateTable {
  Name name;
  bool if_not_exists = false;
  std::optional<Like> like;
  std::shared_ptr<const Select> as;  // CREATE TABLE … AS SELECT
  std::vector<Column> columns;
  std::optional<Name> watermark_column;
  ExprPtr watermark;
  std::vector<Name> primary_key;
  std::vector<Name> partitioned_by;
  std::vector<Option> options;
};

struct WindowCall {
  Name function;  // TUMBLE, HOP, CUMULATE, SESSION
  TableName table;
  Name time_column;
  std::vector<Name> partition_by;
  std::vector<std::pair<std::string, ExprPtr>> intervals;  // name (SIZE, SLIDE, STEP, OFFSET, GAP; "" by position) and
                                                           // value
};

enum class JoinKind { inner, left, right, full };

/// MATCH_RECOGNIZE (…)
struct Match {
  struct Variable {
    Name name;
    int64_t min = 1, max = 1;  // rows; kAnyNumber: no limit
    bool reluctant = false;
  };
  struct Named {
    Name name;
    ExprPtr expr;
  };
  static constexpr int64_t kAnyNumber = INT64_MAX;

  Position at;
  std::vector<ExprPtr> partition_by;
  std::vector<SortKey> order_by;
  std::vector<Named> measures, definitions;
  bool past_last_row = false;   // AFTER MATCH SKIP; with neither this nor a variable: TO NEXT ROW
  std::optional<Name> skip_to;  // TO [FIRST | LAST] variable
  bool to_first = false;
  std::vector<Variable> pattern;
  ExprPtr within;
};

struct From;
struct Join {
  Position at;
  JoinKind kind = JoinKind::inner;
  std::unique_ptr<From> with;
  ExprPtr on;                 // none after a comma or CROSS JOIN: the condition is in WHERE
  std::vector<Name> columns;  // USING
  bool natural = false;       // compares all columns that both sides have
};

/// Neither a table nor anything else: SELECT 1, one row without columns.
struct From {
  Position at;
  std::optional<TableName> table;
  std::optional<WindowCall> window;
  std::unique_ptr<Select> subquery;
  bool lateral = false;                      // the subquery may name columns of the tables before it
  ExprPtr as_of;                             // FOR SYSTEM_TIME AS OF
  std::vector<Option> lookup_hint;           // /*+ LOOKUP(…) */ of the query, if it names this table
  ExprPtr unnest;                            // UNNEST(collection)
  bool ordinality = false;                   // … WITH ORDINALITY
  std::vector<std::vector<ExprPtr>> values;  // VALUES (…), (…)
  std::unique_ptr<Match> match;              // of the rows of any of these
  std::string alias;
  std::vector<Name> columns;  // AS alias(columns)
  std::vector<Join> joins;    // from left to right
};

struct SelectItem {
  ExprPtr expr;    // none: *
  std::string of;  // name.*
  std::optional<Name> alias;
  Position at;
  bool hidden = false;  // not part of `*` in the query around this one
};

/// `name AS (query)` behind WITH.
struct NamedQuery {
  Name name;
  std::vector<Name> columns;
  std::unique_ptr<Select> select;
};

enum class SetOperation { union_, intersect, except };
/// A query that UNION, INTERSECT or EXCEPT puts together with those before it.
struct SetOperand {
  SetOperation operation = SetOperation::union_;
  bool all = false;
  Position at;
  std::unique_ptr<Select> select;
};

struct Select {
  Position at;
  std::vector<NamedQuery> with;  // the later ones and the query itself may read them
  bool distinct = false;
  std::vector<SelectItem> items;
  From from;
  ExprPtr where;
  bool grouped = false;
  Position group_at;
  std::vector<ExprPtr> group_by;
  ExprPtr having;
  std::vector<SetOperand> more;
  // Of the whole query, the others included.
  std::vector<SortKey> order_by;
  Position order_at;
  std::optional<int64_t> limit;
  int64_t offset = 0;
};

struct CreateView {
  Name name;
  bool if_not_exists = false;
  std::vector<Name> columns;  // their names, if they are given
  std::unique_ptr<Select> select;
};

/// DROP TABLE and DROP VIEW
struct Drop {
  Name name;
  bool if_exists = false;
};

/// What counts if several rows have one key of the table: the last one, the first one, or none, which is an error.
enum class OnConflict { deduplicate, nothing, error };

struct Insert {
  TableName table;
  std::vector<std::pair<Name, ExprPtr>> partition;  // PARTITION (column = value); null: the query gives the value
  std::vector<Name> columns;
  std::unique_ptr<Select> select;
  std::optional<Position> explain;  // of EXPLAIN
  OnConflict on_conflict = OnConflict::deduplicate;
  Position conflict_at;
};

/// A SELECT by itself.
struct Query {
  std::unique_ptr<Select> select;
  std::optional<Position> explain;  // of EXPLAIN
};

struct SetOption {
  Option option;
};

using Statement = std::variant<CreateTable, CreateView, Drop, Insert, Query, SetOption>;

}  // namespace weir::processor::ast
