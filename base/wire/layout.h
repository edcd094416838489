#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "base/wire/codec.h"
#include "base/wire/field.h"

/// Messages as tables. A structure's fields() runs once to fill its Layout; one encoder, one decoder and one printer
/// then serve all messages. Code for each message would be a sixth of the build.
namespace weir::wire {

class Layout;

/// What the codecs know about the C++ type of a field.
struct FieldType {
  enum class Kind : uint8_t {
    boolean,
    int8,
    int16,
    uint16,
    int32,
    int64,
    float64,
    uuid,
    string,
    bytes,
    records,
    array,
    optional,
    structure
  };
  struct Elements {
    const char* data;
    size_t count;
  };

  Kind kind;
  size_t size;
  /// For arrays and optionals. An optional has zero elements or one.
  const FieldType* element = nullptr;
  Elements (*elements)(const void* value) = nullptr;
  /// Replaces the contents by `count` default elements, and returns the first.
  void* (*assign)(void* value, size_t count) = nullptr;
  /// For structures.
  const Layout& (*layout)() = nullptr;
};

/// The fields of one structure. Never destroyed, because other threads may encode while the process exits.
class Layout {
 public:
  struct Field {
    const char* name;
    const FieldType* type;
    size_t offset;  // in the structure
    TaggedFacet facet;
  };
  /// What a field says about the outcome of a request (response_errors.h).
  enum class Role : uint8_t { topic, topic_id, group, message, error, nested_errors };
  struct FieldRole {
    Role role;
    Field field;
  };

  template <class S>
  static const Layout& of();

  /// In wire order.
  const std::vector<Field>& untagged() const { return untagged_; }
  /// By ascending tag.
  const std::vector<Field>& tagged() const { return tagged_; }
  /// The fields that have a role, in the order of the roles.
  const std::vector<FieldRole>& roles() const { return roles_; }
  /// A default-constructed structure.
  const char* defaults() const { return defaults_; }

  /// The visitor that fields() calls.
  template <class T>
  void field(const char* name, const T& value, Facet facet = {});
  template <class T>
  void field(const char* name, const T& value, TaggedFacet facet);

 private:
  explicit Layout(const void* defaults) : defaults_(static_cast<const char*>(defaults)) {}
  void add(const char* name, const FieldType& type, const void* value, TaggedFacet facet);

  const char* defaults_;
  std::vector<Field> untagged_, tagged_;
  std::vector<FieldRole> roles_;
};

/// `message` is a structure with that layout. Errors are in the reader's status.
void decode_fields(Reader& in, const Layout& layout, void* message, int16_t version, bool flexible);
void encode_fields(Writer& out, const Layout& layout, const void* message, int16_t version, bool flexible);
std::string print_fields(const Layout& layout, const void* message, int16_t version);

template <class T>
inline constexpr FieldType kFieldType{.kind = FieldType::Kind::structure, .size = sizeof(T), .layout = &Layout::of<T>};

#define WEIR_WIRE_PRIMITIVE(T, name)                 \
  template <>                                        \
  inline constexpr FieldType kFieldType<T> {         \
    .kind = FieldType::Kind::name, .size = sizeof(T) \
  }
WEIR_WIRE_PRIMITIVE(bool, boolean);
WEIR_WIRE_PRIMITIVE(int8_t, int8);
WEIR_WIRE_PRIMITIVE(int16_t, int16);
WEIR_WIRE_PRIMITIVE(uint16_t, uint16);
WEIR_WIRE_PRIMITIVE(int32_t, int32);
WEIR_WIRE_PRIMITIVE(int64_t, int64);
WEIR_WIRE_PRIMITIVE(double, float64);
WEIR_WIRE_PRIMITIVE(Uuid, uuid);
WEIR_WIRE_PRIMITIVE(std::string, string);
WEIR_WIRE_PRIMITIVE(std::vector<uint8_t>, bytes);
WEIR_WIRE_PRIMITIVE(BufferChain, records);
#undef WEIR_WIRE_PRIMITIVE

template <class T>
inline constexpr FieldType kFieldType<std::vector<T>>{
    .kind = FieldType::Kind::array,
    .size = sizeof(std::vector<T>),
    .element = &kFieldType<T>,
    .elements = [](const void* value) -> FieldType::Elements {
      const auto& array = *static_cast<const std::vector<T>*>(value);
      return {reinterpret_cast<const char*>(array.data()), array.size()};
    },
    .assign = [](void* value, size_t count) -> void* {
      auto& array = *static_cast<std::vector<T>*>(value);
      std::vector<T>(count).swap(array);
      return array.data();
    }};

template <class T>
inline constexpr FieldType kFieldType<std::optional<T>>{
    .kind = FieldType::Kind::optional,
    .size = sizeof(std::optional<T>),
    .element = &kFieldType<T>,
    .elements = [](const void* value) -> FieldType::Elements {
      const auto& optional = *static_cast<const std::optional<T>*>(value);
      return {optional ? reinterpret_cast<const char*>(&*optional) : nullptr, optional ? 1u : 0u};
    },
    .assign = [](void* value, size_t count) -> void* {
      auto& optional = *static_cast<std::optional<T>*>(value);
      optional.reset();
      // Clang does not see that a nested struct with member initializers has a default constructor.
      return count > 0 ? &optional.emplace(T{}) : nullptr;
    }};

template <class S>
const Layout& Layout::of() {
  static const Layout* const kLayout = [] {
    auto* defaults = new S{};
    auto* layout = new Layout(defaults);
    defaults->fields(*layout);
    return layout;
  }();
  return *kLayout;
}

template <class T>
void Layout::field(const char* name, const T& value, Facet facet) {
  add(name, kFieldType<T>, &value, {facet});
}

template <class T>
void Layout::field(const char* name, const T& value, TaggedFacet facet) {
  add(name, kFieldType<T>, &value, facet);
}

}  // namespace weir::wire
