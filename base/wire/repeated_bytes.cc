#include "base/wire/repeated_bytes.h"

#include <string>

#include "base/util/buffer.h"
#include "base/wire/layout.h"

namespace weir::wire {
namespace {

/// The sums for one struct of a message, with the structs within it.
class RepeatedBytes {
 public:
  RepeatedBytes(const Layout& layout, const char* object) {
    for (const Layout::Field& f : layout.untagged) add(*f.type, object + f.offset);
    for (const Layout::Field& f : layout.tagged) add(*f.type, object + f.offset);
  }

  uint64_t total() const { return inner_ + text_ * elements_; }

 private:
  /// This runs for each field of each partition, so only arrays and structures take a call.
  [[gnu::always_inline]] void add(const FieldType& type, const char* value) {
    if (type.kind < FieldType::Kind::string) return;  // numbers and ids
    if (type.kind != FieldType::Kind::optional) return add_present(type, value);
    if (const char* present = type.elements(value).data) add_present(*type.element, present);
  }

  [[gnu::always_inline]] void add_present(const FieldType& type, const char* value) {
    switch (type.kind) {
      case FieldType::Kind::string:
        text_ += reinterpret_cast<const std::string*>(value)->size();
        break;
      case FieldType::Kind::records:
        elements_ += reinterpret_cast<const BufferChain*>(value)->size();
        break;
      case FieldType::Kind::array:
        add_array(*type.element, type.elements(value));
        break;
      case FieldType::Kind::structure:
        if (!type.layout->has_only_numbers) add_structure(*type.layout, value);
        break;
      default:
        break;
    }
  }

  void add_array(const FieldType& element, FieldType::Elements all) {
    if (element.size > 1) elements_ += all.count;  // bytes are handled as a whole
    if (!element.layout || element.layout->has_only_numbers) return;
    for (size_t i = 0; i < all.count; ++i) add_structure(*element.layout, all.data + i * element.size);
  }

  void add_structure(const Layout& layout, const char* object) {
    const RepeatedBytes inner(layout, object);
    elements_ += inner.elements_;
    inner_ += inner.total();
  }

  uint64_t text_ = 0;      // Counts this struct's own strings.
  uint64_t elements_ = 0;  // Counts the elements of all arrays within it, at any depth.
  uint64_t inner_ = 0;     // Sums the totals of the structs within it.
};

}  // namespace

uint64_t repeated_bytes(const Layout& layout, const void* request) {
  return RepeatedBytes(layout, static_cast<const char*>(request)).total();
}

}  // namespace weir::wire
