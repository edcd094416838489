#pragma once
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/schema/json_tree.h"
#include "base/schema/schema.h"

/// Avro schemas (Avro 1.12, "Specification"). Where that leaves room, Java's library decides.
namespace weir::schema {

inline constexpr int kAvroDigitsMax = 1000;  // A decimal has at most this many digits.

/// A node of a schema. Named types are shared, and may contain themselves.
struct AvroType {
  enum class Kind : uint8_t {
    null,
    boolean,
    int_,
    long_,
    float_,
    double_,
    bytes,
    string,
    record,
    enum_,
    fixed,
    array,
    map,
    union_
  };
  /// A schema declares this with `logicalType`, or with the `connect.name` of Kafka Connect and Debezium.
  enum class Logical : uint8_t {
    none,
    decimal,
    variable_decimal,  // a record of `scale` and `value`
    uuid,              // in 16 bytes
    date,
    time,
    instant,
    local_timestamp,
    zoned_text  // an instant as a string
  };
  struct Field {
    std::string name;
    const AvroType* type = nullptr;
    std::vector<std::string> aliases{};
    const JsonTree* default_value = nullptr;
    const JsonTree* declaration = nullptr;
  };

  Kind kind = Kind::null;
  Logical logical = Logical::none;
  int precision = 0, scale = 0;        // Both describe a decimal; for a time, `scale` counts the digits of a second.
  size_t size = 0;                     // A fixed has this many bytes.
  std::string name{};                  // the full name; of a type without one: "int", "array"
  std::vector<std::string> aliases{};  // full names
  std::vector<Field> fields{};
  std::vector<std::string> symbols{};
  std::vector<const AvroType*> branches{};
  const AvroType* element = nullptr;                       // Only arrays and maps have one.
  std::map<std::string, size_t, std::less<>> positions{};  // Finds a field, symbol or branch by its name.
  const JsonTree* declaration = nullptr;

  bool is_named() const { return kind >= Kind::record && kind <= Kind::fixed; }
  bool is_integer() const { return kind == Kind::int_ || kind == Kind::long_; }
  bool is_real() const { return kind == Kind::float_ || kind == Kind::double_; }
  bool is_decimal() const { return logical == Logical::decimal || logical == Logical::variable_decimal; }
  bool is_timestamp() const { return logical == Logical::instant || logical == Logical::local_timestamp; }
  std::string_view short_name() const { return std::string_view(name).substr(name.rfind('.') + 1); }
  std::string_view space() const;
  std::optional<size_t> position(std::string_view part) const;
  /// The only branch of a union that is not null; otherwise the type itself.
  const AvroType& without_null() const;
};

/// "int", "record"
std::string_view avro_kind_name(AvroType::Kind kind);
/// The `logicalType` of a date, a time or a timestamp; "" for other types.
std::string_view avro_time_name(const AvroType& type);

class AvroSchema final : public Schema {
 public:
  const AvroType& root() const { return *root_; }
  /// The types that its own text defines, without those of the imports.
  const std::deque<AvroType>& own_types() const { return types_; }

  Kind kind() const override { return Kind::avro; }
  std::string text(bool normalized) const override;
  /// "resolved" includes the types of the references.
  std::string formatted(std::string_view format) const override;
  std::vector<std::string> obstacles_to_reading(const Schema& writer) const override;
  Result<std::string> to_json(std::string_view payload) const override;
  Result<std::string> from_json(std::string_view json, std::string_view message) const override;

 private:
  friend class AvroParser;
  friend class AvroPrinter;
  using Names = std::map<std::string_view, const AvroType*>;

  JsonTree source_;
  Imports imports_;
  std::deque<AvroType> types_;
  Names names_;  // with those of the imports
  const AvroType* root_ = nullptr;
};

/// Precondition: it is an Avro schema.
inline const AvroType& avro_root(const Schema& schema) {
  CHECK(schema.kind() == Kind::avro, "the schema is not Avro");
  return static_cast<const AvroSchema&>(schema).root();
}

}  // namespace weir::schema
