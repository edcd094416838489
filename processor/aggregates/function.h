#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/aggregates/call.h"
#include "processor/doc_row.h"
#include "processor/expr/diagnostic.h"
#include "processor/expr/dialect.h"

/// The aggregate functions of the dialect, by name.
namespace weir::processor {

/// The bound arguments of a call, without those of FILTER.
struct AggregateArguments {
  Dialect dialect;
  std::string function;         // the name, as the script calls it
  std::vector<ExprPtr> values;  // none for COUNT(*)
  std::vector<Position> positions;
  bool null_on_null = false;  // JSON_ARRAYAGG(x NULL ON NULL)

  Type type() const { return values[0]->type; }
  /// "SUM needs a number, found STRING", at argument `i`.
  Error mismatch(size_t i, const std::string& what) const;
};

struct AggregateFunction {
  const char* name;
  const char* alias = nullptr;  // another name
  size_t arguments_min = 1, arguments_max = 1;
  /// Sets the kernel, the argument and the type of the result. The number of arguments is right, and `out.distinct`
  /// set.
  Status (*bind)(const AggregateArguments& arguments, AggregateCall& out);
  // For docs/reference/functions.md.
  const char* usage;
  const char* text;
  bool only_over = false;  // exists only with OVER
};

/// Null if there is none. Names are in upper case.
const AggregateFunction* find_aggregate(std::string_view name);
/// For suggestions.
const std::vector<std::string>& aggregate_names();
std::vector<DocRow> aggregate_docs();

}  // namespace weir::processor
