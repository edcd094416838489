#pragma once
#include "processor/formats/rows/typed_row.h"
#include "processor/ops/surroundings.h"

namespace weir::processor {

/// A database whose rows, in JSON, are a function of the key, in JSON.
class FakeDatabase final : public DatabaseReader {
 public:
  using RowsOf = std::function<std::vector<std::string>(const std::string& key)>;
  FakeDatabase(const Table& table, RowsOf rows) : table_(table), rows_(std::move(rows)) {}
  static Surroundings::Databases with(const RowsOf& rows) {
    return [rows](const Table& table) { return std::make_unique<FakeDatabase>(table, rows); };
  }

  Status look_up(const std::vector<std::string>& columns, std::span<const std::string> keys,
                 const TakeRow& take) override {
    std::vector<RecordField> fields;
    for (const std::string& name : columns)
      for (const RecordField& field : table_.value_fields())
        if (field.name == name) fields.push_back(field);
    TypedRow key(fields);
    for (size_t k = 0; k < keys.size(); ++k) {
      TRY(key.read(keys[k]));
      for (const std::string& row : rows_(key.json())) TRY(take(k, row));
    }
    return {};
  }
  Status scan(const TakeRow& /*take*/) override { return ErrorCode::unsupported; }

 private:
  const Table& table_;
  const RowsOf rows_;
};

}  // namespace weir::processor
