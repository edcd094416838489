#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/plan/plan.h"
#include "processor/sink.h"

namespace weir::cli {

/// Collects the changes of a query whose rows replace each other, to give only its result.
class FinalRows {
 public:
  /// `query` must outlive it.
  explicit FinalRows(const processor::CompiledJob& query) : query_(query) {}

  void add(std::vector<processor::OutputRow> changes);
  /// Ordered by the query's ORDER BY, as far as that names columns of the result.
  std::vector<processor::OutputRow> take();

 private:
  const processor::CompiledJob& query_;
  std::map<std::string, processor::OutputRow> rows_;  // by key
};

}  // namespace weir::cli
