#include "processor/aggregates/function.h"

#include "processor/aggregates/functions.h"

namespace weir::processor {

namespace {

/// In the order of docs/reference/functions.md.
const AggregateFunction* const kFunctions[] = {&kCountAggregate,
                                               &kCountLateAggregate,
                                               &kSumAggregate,
                                               &kAvgAggregate,
                                               &kMinAggregate,
                                               &kMaxAggregate,
                                               &kPercentileAggregate,
                                               &kVarPopAggregate,
                                               &kVarSampAggregate,
                                               &kStddevPopAggregate,
                                               &kStddevSampAggregate,
                                               &kFirstValueAggregate,
                                               &kLastValueAggregate,
                                               &kListAggAggregate,
                                               &kJsonArrayAggAggregate,
                                               &kJsonObjectAggAggregate,
                                               &kArrayAggAggregate,
                                               &kCollectAggregate,
                                               &kApproxCountDistinctAggregate,
                                               &kApproxPercentileAggregate,
                                               &kRowNumberAggregate,
                                               &kRankAggregate,
                                               &kDenseRankAggregate,
                                               &kLagAggregate};

}  // namespace

Error AggregateArguments::mismatch(size_t i, const std::string& what) const {
  return sql_error(positions[i], function + " " + what + ", found " + type_name(values[i]->type));
}

const AggregateFunction* find_aggregate(std::string_view name) {
  for (const AggregateFunction* f : kFunctions)
    if (name == f->name || (f->alias && name == f->alias)) return f;
  return nullptr;
}

const std::vector<std::string>& aggregate_names() {
  static const std::vector<std::string> names = [] {
    std::vector<std::string> out;
    for (const AggregateFunction* f : kFunctions) {
      out.push_back(f->name);
      if (f->alias) out.push_back(f->alias);
    }
    return out;
  }();
  return names;
}

std::vector<DocRow> aggregate_docs() {
  std::vector<DocRow> out;
  for (const AggregateFunction* f : kFunctions) out.push_back({f->usage, f->text, ""});
  return out;
}

}  // namespace weir::processor
