#pragma once
#include <cstddef>
#include <string>
#include <unordered_map>
#include <vector>

#include "processor/plan/plan.h"

/// What the state of a plan stands for, apart from how its script is written: a column is the field of the records or
/// the expression that it comes from, not a number or an alias.
///
/// Steps, tables and formats are described field by field (with_fields.h), so a new field counts without a change here.
/// A new kind of step counts as one with state, whose input columns must also keep their numbers.
namespace weir::processor {

/// Equal numbers from one dictionary stand for equal things.
using Meaning = size_t;
using MeaningDictionary = std::unordered_map<std::string, Meaning>;

/// One step with state.
struct StateMeaning {
  size_t node = 0;
  // Without these, the stored bytes cannot be used at all.
  Meaning definition = 0;  // its kind and parameters, and the types of its expressions
  Meaning zone = 0;        // Its windows use this time zone.
  Meaning kept_types = 0;  // Covers the column types of the rows that it holds.
  // What the state was made from, since the step with state before it.
  Meaning formats = 0, watermarks = 0, rows = 0, values = 0;
  std::vector<Meaning> places{};  // what each key, aggregate and held column stands for
  /// Rows may be taken back, and must then be found in the state as they were put there.
  bool looks_rows_up = false;
  /// Only for a GROUP BY: `definition` and `values` without its aggregates, which are the last of `places`.
  Meaning definition_of_groups = 0, values_of_groups = 0;
};

/// What decides which rows an INSERT leaves in its table.
struct OutputMeaning {
  size_t output = 0;
  Meaning rows = 0, key = 0;
};

struct JobMeaning {
  std::vector<StateMeaning> states;
  std::vector<OutputMeaning> outputs;
  Meaning settings = 0;  // those that hold for all states
  std::string order;     // Has a letter for each part of a checkpoint, in their order.
};

JobMeaning meaning_of(const CompiledJob& job, MeaningDictionary& dictionary);

/// Whether the job keeps its state with 'state.backend.type' = 'rocksdb'.
bool uses_rocksdb(const CompiledJob& job);

}  // namespace weir::processor
