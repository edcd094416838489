#pragma once
#include <algorithm>
#include <vector>

#include "processor/table/table.h"

/// For columns that follow from a schema. What cannot be a ROW is a STRING with its JSON.
namespace weir::processor {

/// Keeps the columns finite: a type may contain itself, or another type many times.
class InferredRows {
 public:
  /// False if the type cannot be a ROW; otherwise leave() must follow.
  bool enter(const void* type, size_t fields) {
    if (open_.size() > 8 || std::ranges::count(open_, type) > 0 || (!open_.empty() && fields_ + fields > 2000))
      return false;
    open_.push_back(type);
    fields_ += fields;
    return true;
  }
  void leave() { open_.pop_back(); }

 private:
  std::vector<const void*> open_;
  size_t fields_ = 0;
};

inline TableColumn inferred_row(const std::vector<TableColumn>& fields) {
  return {.type = fields.empty() ? kString : kRow, .fields = fields};
}

inline TableColumn inferred_collection(TypeKind kind, const TableColumn& element) {
  if (element.type != kRow && !element.type.is_collection()) return {.type = Type::collection_of(kind, element.type)};
  return {.type = Type::collection_of(kind, {element.type.kind}), .element = std::make_shared<TableColumn>(element)};
}

}  // namespace weir::processor
