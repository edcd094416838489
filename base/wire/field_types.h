#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/layout.h"

/// The FieldType of each C++ type that a field can have. Only the generated layouts include this header.
namespace weir::wire {

template <class T>
inline constexpr FieldType kFieldType{.kind = FieldType::Kind::structure, .size = sizeof(T), .layout = &T::kLayout};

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
FieldType::Elements array_elements(const void* value) {
  const auto& array = *static_cast<const std::vector<T>*>(value);
  return {reinterpret_cast<const char*>(array.data()), array.size()};
}

template <class T>
void* assign_array(void* value, size_t count) {
  auto& array = *static_cast<std::vector<T>*>(value);
  std::vector<T>(count).swap(array);
  return array.data();
}

template <class T>
inline constexpr FieldType kFieldType<std::vector<T>>{.kind = FieldType::Kind::array,
                                                      .size = sizeof(std::vector<T>),
                                                      .element = &kFieldType<T>,
                                                      .elements = &array_elements<T>,
                                                      .assign = &assign_array<T>};

template <class T>
FieldType::Elements optional_elements(const void* value) {
  const auto& optional = *static_cast<const std::optional<T>*>(value);
  return {optional ? reinterpret_cast<const char*>(&*optional) : nullptr, optional ? 1U : 0U};
}

template <class T>
void* assign_optional(void* value, size_t count) {
  auto& optional = *static_cast<std::optional<T>*>(value);
  optional.reset();
  // Clang does not see that a nested struct with member initializers has a default constructor.
  return count > 0 ? &optional.emplace(T{}) : nullptr;
}

template <class T>
inline constexpr FieldType kFieldType<std::optional<T>>{.kind = FieldType::Kind::optional,
                                                        .size = sizeof(std::optional<T>),
                                                        .element = &kFieldType<T>,
                                                        .elements = &optional_elements<T>,
                                                        .assign = &assign_optional<T>};

/// The object is never destroyed, because other threads may encode while the process exits.
template <class S>
const char* defaults_of() {
  static const S* const kDefaults = new S{};
  return reinterpret_cast<const char*>(kDefaults);
}

}  // namespace weir::wire
