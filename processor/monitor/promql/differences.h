#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "processor/monitor/promql/query.h"

namespace weir::processor::promql {

/// Why a part of a query that works in Prometheus finds nothing here (docs/monitor/promql.md).
struct Difference {
  enum class Certainty : uint8_t {
    possible,  // it depends on series that are not there yet
    observed,  // the stored series show it
    always,
  };
  Certainty certainty;
  std::string text;  // with what to write instead
};

/// The first few, each once. The series of the hour before `time_ms` are the evidence; `source` may be null.
std::vector<Difference> known_differences(const Query& query, const SeriesSource* source = nullptr,
                                          int64_t time_ms = 0);

}  // namespace weir::processor::promql
