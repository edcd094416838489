#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/wire/field.h"

namespace weir::broker {

/// Visits the fields of one struct of a message, and those of the structs within it.
class RepeatedBytes {
 public:
  template <class T>
  void field(const char*, T& value, const wire::Facet& = {}) {
    add(value);
  }
  uint64_t total() const { return inner_ + text_ * elements_; }

 private:
  void add(std::string& text) { text_ += text.size(); }
  template <class T>
  void add(std::optional<T>& value) {
    if (value) add(*value);
  }
  template <class T>
  void add(std::vector<T>& array) {
    if constexpr (sizeof(T) > 1) elements_ += array.size();  // bytes are handled as a whole
    if constexpr (requires(T element) { element.fields(*this); }) {
      for (T& element : array) add(element);
    }
  }
  template <class T>
  void add(T& value) {
    if constexpr (requires { value.fields(*this); }) {
      RepeatedBytes inner;
      value.fields(inner);
      elements_ += inner.elements_;
      inner_ += inner.total();
    }
  }

  uint64_t text_ = 0;      // of this struct's own strings
  uint64_t elements_ = 0;  // of all arrays within it, at any depth
  uint64_t inner_ = 0;     // the totals of the structs within it
};

/// The bytes that it takes to give each array element of a request a copy of the strings around it, such as its topic
/// name and group id. Handlers make such copies for keys, records and error messages, so a small request with a long
/// name and many partitions could take gigabytes.
template <class Request>
uint64_t repeated_bytes(Request& request) {
  RepeatedBytes visitor;
  request.fields(visitor);
  return visitor.total();
}

}  // namespace weir::broker
