#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/schema/protobuf_wire.h"
#include "processor/table/table.h"

/// Which field of a message belongs to which column.
namespace weir::processor::protobuf {

using schema::protobuf::Field;
using schema::protobuf::FieldValues;
using schema::protobuf::File;
using schema::protobuf::Meaning;
using schema::protobuf::Message;
using schema::protobuf::Value;
using schema::protobuf::Values;

/// A whole record, a column, a field of a ROW, or the element of a collection.
struct Binding {
  std::string name, path;  // "id", "person.id"
  Type type;
  size_t number = 0;                 // among the values of a row
  size_t position = 0;               // among the fields of its ROW
  const Field* field = nullptr;      // null: the message lacks it
  const Message* message = nullptr;  // This is the type of the field or of the whole record.
  Meaning meaning = Meaning::none;   // none: the message is a ROW, or JSON in a STRING
  std::vector<Binding> parts{};      // fields; the one element; or the value of a wrapper
  std::vector<const Field*> required{};
  FieldValues values{};  // the decoder's memory
};

/// Each column needs a field of its name and type. Errors: invalid_argument.
Result<Binding> bind_exactly(const schema::Schema& schema, const std::string& message,
                             const std::vector<RecordField>& fields);
/// For a message that may have changed compatibly. `renamed` finds a field that is not there by its name, or gives
/// null. A field that has a column of its own never counts as renamed.
using RenamedField = std::function<const Field*(const Message&, const std::string&)>;
Result<Binding> bind_version(const Message& message, const std::vector<RecordField>& fields,
                             const RenamedField& renamed);

std::vector<RecordField> fields_of_row(const TableColumn& row);
Error misfit(const std::string& why);

}  // namespace weir::processor::protobuf
