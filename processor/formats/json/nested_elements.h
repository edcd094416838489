#pragma once
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "processor/formats/json/json_decoder.h"
#include "processor/formats/json/json_writer.h"

namespace weir::processor {

/// Brings the elements of a collection to their type where that is a ROW or a collection itself: each is read like a
/// record with one field, and written again.
class NestedElements {
 public:
  NestedElements(const JsonFormat& format, const TableColumn& element);
  /// Appends the element in the form of expr/collection.h. False: it has the wrong type.
  bool append(std::string& out, std::string_view json);
  /// After that: whether it has failed for a number that an integer cannot hold.
  bool met_wide_number() const { return decoder_.misfit() == RecordDecoder::Misfit::too_narrow; }

 private:
  /// A ROW column with its fields, as JsonWriter needs it.
  struct Row {
    const Vector* read;
    Vector written;
  };
  const Vector* value_of(const TableColumn& column);

  const TableColumn element_;
  JsonDecoder decoder_;
  JsonWriter writer_;
  std::deque<Row> rows_;
  std::vector<const Vector*> value_;
  std::string record_;
};

}  // namespace weir::processor
