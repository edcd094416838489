#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/schema/avro_binary.h"
#include "processor/expr/arena.h"
#include "processor/expr/vector.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Reads Avro values into columns. A writer's type is compiled once into steps. What does not fit fails only when a
/// record holds it and a query reads it.
class AvroRows {
 public:
  /// A column, a field of a ROW, or the element of a collection.
  struct Slot;
  /// How one value of the writer's is read. It points into the writer's schema.
  struct Step {
    enum class Op : uint8_t {
      long_,
      int_,
      double_,
      bytes,
      skip_long,
      skip_bytes,  // these need no conversion
      skip,
      scalar,
      json,
      record,
      branch,
      collection,
      null,
      default_value,
      missing,
      misfit
    };
    Op op = Op::skip;
    int null_branch = -1;  // In a union of null and `type`, this branch is the null.
    Vector* out = nullptr;
    const schema::AvroType* type = nullptr;
    Slot* slot = nullptr;  // null if the table lacks the field
    std::vector<Step> parts{};
    const schema::AvroType::Field* other_case = nullptr;  // For `missing`, this field was probably meant.
    const schema::AvroType* declared = nullptr;           // what the option `schema` has for `type`
    std::string default_bytes{};                          // Holds the bytes of `default_value`.
  };
  static constexpr size_t kStepsMax = 100'000;

  /// `declared`: the row's type in the option `schema`, which has aliases and defaults; null, or it outlives this.
  AvroRows(const AvroFormat& format, TableColumn row, const schema::AvroType* declared, size_t value_count,
           const std::vector<int>& wanted);
  ~AvroRows();

  /// Adds the number of steps to `steps`. The result is useless once that exceeds kStepsMax.
  Step compile(const schema::AvroType& root, size_t& steps);
  /// `partial`: NOT NULL does not apply, as to an old row that has only its key. False: see failure().
  bool read(const Step& step, schema::AvroInput& in, size_t row, bool partial = false);

  Arena& arena() { return arena_; }
  const std::vector<const Vector*>& columns() const { return columns_; }
  const std::string& failure() const { return failure_; }

 private:
  void prepare(Slot& slot, bool in_collection);
  Step compile(const schema::AvroType& written, const schema::AvroType* declared, Slot* slot, size_t& steps);
  void compile_fields(Step& record, size_t& steps);

  bool take_all(const Step* steps, size_t count, schema::AvroInput& in, size_t row);
  bool take_other(const Step& step, schema::AvroInput& in, size_t row);
  bool take_collection(const Step& step, schema::AvroInput& in, size_t row);
  bool store(const Step& step, schema::AvroInput::Scalar value, size_t row);
  bool store_decimal_of(const Step& step, const schema::AvroInput::Scalar& value, size_t row);
  bool store_time(const schema::AvroType& type, const schema::AvroInput::Scalar& value, Vector& out, size_t row);
  bool store_null(Slot* slot, size_t row);
  bool fail(const Slot* slot, const std::string& why = {});

  const bool checks_times_;  // their range and precision, which 'avro' does not
  const schema::AvroType* const declared_;
  std::vector<bool> wanted_;
  std::vector<const Vector*> columns_;
  std::unique_ptr<Slot> row_;
  Arena arena_;
  bool partial_ = false;
  std::string failure_;
};

}  // namespace weir::processor
