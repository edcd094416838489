#pragma once
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

/// Avro, Protobuf and JSON schemas, as a schema registry keeps them.
namespace weir::schema {

enum class Kind : uint8_t { avro, protobuf, json };

inline constexpr size_t kSchemaBytesMax = 400 << 10;
inline constexpr int kDepthMax = 100;  // Schemas and values are nested at most this deep.

/// A parsed schema. It is immutable, so any thread may use it. A payload is what follows the id in a record; that of
/// Protobuf begins with the indexes of its message.
class Schema {
 public:
  virtual ~Schema() = default;
  virtual Kind kind() const = 0;
  /// The text that a registry stores and returns. Schemas with the same text and references are the same.
  virtual std::string text(bool normalized) const = 0;
  /// As the parameter `format` of a request asks for it; a format that the kind lacks gives text(false).
  virtual std::string formatted(std::string_view /*format*/) const { return text(false); }
  /// One sentence for each reason why this schema cannot read what `writer` wrote. Precondition: the kinds are equal.
  virtual std::vector<std::string> obstacles_to_reading(const Schema& writer) const = 0;
  /// JSON for people, which from_json() takes back. Errors: invalid_record.
  virtual Result<std::string> to_json(std::string_view payload) const = 0;
  /// Gives a payload. `message` names one of Protobuf; empty: the first. Errors: invalid_record, naming the field.
  virtual Result<std::string> from_json(std::string_view json, std::string_view message) const = 0;
};
using SchemaPtr = std::shared_ptr<const Schema>;
/// The schemas that another refers to directly, by the names of the references.
using Imports = std::map<std::string, SchemaPtr>;

/// Errors: invalid_argument.
Result<SchemaPtr> parse(Kind kind, std::string_view text, const Imports& imports = {});
/// What parse() calls after it has checked the size, the encoding and the kinds of the imports.
Result<SchemaPtr> parse_avro(std::string_view text, const Imports& imports);
Result<SchemaPtr> parse_protobuf(std::string_view text, const Imports& imports);
Result<SchemaPtr> parse_json_schema(std::string_view text, const Imports& imports);

}  // namespace weir::schema
