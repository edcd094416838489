#pragma once
#include <cstdint>
#include <cstring>
#include <random>
#include <string>
#include <vector>

#include "base/wire/codec.h"
#include "base/wire/layout.h"

namespace weir::wire {

/// Fills the fields that a version has with random content, nulls only where the version allows them.
class RandomFiller {
 public:
  RandomFiller(uint32_t seed, int16_t version) : random_(seed), version_(version) {}

  void fill(const Layout& layout, void* object) {
    for (const auto fields : {layout.untagged, layout.tagged}) {
      for (const Layout::Field& f : fields) {
        if (f.facet.present(version_))
          fill(*f.type, static_cast<char*>(object) + f.offset, f.facet.may_be_null(version_));
      }
    }
  }

 private:
  using Kind = FieldType::Kind;

  uint32_t draw(uint32_t below) { return static_cast<uint32_t>(random_() % below); }
  std::string text() {
    std::string s;
    // Now and then longer than a one-byte compact length.
    uint32_t n = draw(16) == 0 ? 100 + draw(200) : draw(8);
    while (s.size() < n) s += static_cast<char>('a' + draw(26));
    return s;
  }

  void fill(const FieldType& type, void* v, bool may_be_null) {
    switch (type.kind) {
      case Kind::boolean:
        *static_cast<bool*>(v) = draw(2);
        break;
      case Kind::float64:
        *static_cast<double*>(v) = draw(1000) / 8.0;
        break;
      case Kind::uuid:
        for (uint8_t& b : static_cast<Uuid*>(v)->bytes) b = static_cast<uint8_t>(draw(256));
        break;
      case Kind::string:
        *static_cast<std::string*>(v) = text();
        break;
      case Kind::bytes:
        for (const char c : text()) static_cast<std::vector<uint8_t>*>(v)->push_back(static_cast<uint8_t>(c));
        break;
      case Kind::records:
        static_cast<BufferChain*>(v)->assign(draw(3), Buffer::copy_of(as_bytes("some records")));
        break;
      case Kind::array:
        return fill_elements(type, v, draw(3));
      case Kind::optional:
        return fill_elements(type, v, may_be_null && draw(3) == 0 ? 0 : 1);
      case Kind::structure:
        return fill(*type.layout, v);
      default: {
        const uint64_t number = random_() >> draw(64);
        std::memcpy(v, &number, type.size);
      }
    }
  }

  void fill_elements(const FieldType& type, void* v, size_t count) {
    auto* first = static_cast<char*>(type.assign(v, count));
    for (size_t i = 0; i < count; ++i) fill(*type.element, first + i * type.element->size, false);
  }

  std::mt19937_64 random_;
  int16_t version_;
};

}  // namespace weir::wire
