#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/records/record_decoder.h"

namespace weir::manage {

/// What a record must have, as the user wrote it. All conditions must hold. docs/use/records.md has their syntax.
struct RecordConditions {
  std::optional<std::string> key{};
  std::vector<std::string> headers{};  // NAME or NAME=VALUE
  std::vector<std::string> fields{};   // a JSON path, and optionally a comparison
  std::string contains{}, pattern{};   // in the key, the value or a header's value

  bool empty() const { return !key && headers.empty() && fields.empty() && contains.empty() && pattern.empty(); }
};

/// Tests records in time that is linear in their size.
class RecordFilter {
 public:
  /// With a decoder, which must outlive the filter, a condition may also hold for the decoded key or value.
  /// Errors: invalid_argument.
  static Result<RecordFilter> compile(const RecordConditions& conditions, RecordDecoder* decoder = nullptr);
  bool matches(const wire::RecordView& record) const;

 private:
  struct Compiled;
  std::shared_ptr<Compiled> compiled_;
};

}  // namespace weir::manage
