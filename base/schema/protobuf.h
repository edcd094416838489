#pragma once
#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/schema/schema.h"

/// Protobuf's schemas. libprotobuf parses and links them, but never sees a record: the memory of its dynamic messages
/// is not bounded by the size of their input.
namespace weir::schema::protobuf {

namespace pb = google::protobuf;
using File = pb::FileDescriptor;
using Message = pb::Descriptor;
using Field = pb::FieldDescriptor;

class Indexes;

/// Null if the schema is of another kind. Both live as long as the schema.
const File* file_of(const Schema& schema);
const Indexes* indexes_of(const Schema& schema);

/// Whether the schema's text is one that release 0.3.0 may have stored, and by which a record can name two messages.
bool is_unclear(const Schema& schema);
/// Adds the comment that keeps a text from being unclear: its records count only the messages that it declares.
std::string with_counting_note(const std::string& text);

/// How a schema comes to a registry.
struct Arrival {
  bool normalized = false;
  bool client_normalizes = false;  // it has asked for that, and knows of it when it writes records
  bool imported = false;           // with its id, so that records may exist
};
/// The text to store for a schema of any kind. It is followed by the texts that differ only in the entries of maps, and
/// that stand for the schema if a subject has one of them.
std::vector<std::string> texts_to_store(const Schema& schema, const Arrival& arrival);

/// Without its package.
std::string local_name(const Message& message);
/// Finds a message by its full name, the end of that, or the name of its class in Java. An empty name finds the first.
/// Errors: invalid_argument.
Result<const Message*> find_message(const File& file, std::string_view name);

/// Messages that stand for one value. Their fields are sure to be the usual ones, in the usual order.
enum class Meaning : uint8_t { none, wrapper, timestamp, duration, json_value, json_collection, date, time, decimal };
Meaning meaning_of(const Message& message);
/// One of the `params` in the option confluent.field_meta, or "".
std::string parameter_of(const Field& field, std::string_view name);

/// As a .proto file has them. A label ends with a blank, unless it is empty.
const char* label_text(const Field& field);
std::string type_text(const Field& field);
/// The text of a file in google/type or confluent that needs no reference, or "".
std::string built_in_text(std::string_view name);

// As in Schema, for a message without its indexes.
std::vector<std::string> obstacles_to_reading(const File& reader, const File& writer);
Result<std::string> to_json(const Message& message, std::string_view bytes);
Result<std::string> from_json(const Message& message, std::string_view json);

}  // namespace weir::schema::protobuf
