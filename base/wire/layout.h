#pragma once
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/wire/field.h"

/// Messages as constant tables, which tables/generate.py writes. One encoder, one decoder and one printer follow them
/// for all messages. Code for each message would be a sixth of the build.
namespace weir::wire {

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
  const Layout* layout = nullptr;
};

/// The fields of one structure. Each generated struct has its own as `kLayout`.
struct Layout {
  struct Field {
    const char* name;
    const FieldType* type;
    size_t offset;  // in the structure
    Facet facet;
  };
  /// What a field says about the outcome of a request (response_errors.h).
  enum class Role : uint8_t { topic, topic_id, group, message, error, nested_errors };
  struct FieldRole {
    Role role;
    Field field;
  };

  const char* name;
  /// In wire order.
  std::span<const Field> untagged;
  /// These are sorted by tag.
  std::span<const Field> tagged;
  /// The fields that have a role, in the order of the roles.
  std::span<const FieldRole> roles;
  /// Returns a default-constructed structure. It is set if the structure has tagged fields or is optional somewhere.
  const char* (*defaults)() = nullptr;
  /// The structure has no strings, arrays or structures.
  bool has_only_numbers = false;
  /// The versions are set only for whole messages.
  int16_t min_version = 0;
  int16_t max_version = -1;
  int16_t flexible_since = kNoVersion;
};

}  // namespace weir::wire
