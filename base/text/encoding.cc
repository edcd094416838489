#include "base/text/encoding.h"

#include <bit>
#include <cstring>
#include <iterator>

#include <boost/locale/utf.hpp>

namespace weir {
namespace {

template <class Unit>
void append_units(std::string& out, std::string_view bytes, std::endian order, char spoiled) {
  namespace utf = boost::locale::utf;
  std::basic_string<Unit> units(bytes.size() / sizeof(Unit), Unit{});
  std::memcpy(units.data(), bytes.data(), units.size() * sizeof(Unit));
  if (order != std::endian::native)
    for (Unit& unit : units) unit = std::byteswap(unit);
  for (auto at = units.cbegin() + (units.starts_with(Unit{0xFEFF}) ? 1 : 0); at != units.cend();) {
    const auto next = at + 1;
    const utf::code_point code = utf::utf_traits<Unit>::decode(at, units.cend());
    if (utf::is_valid_codepoint(code)) {
      utf::utf_traits<char>::encode(code, std::back_inserter(out));
    } else {
      out += spoiled;
      at = next;
    }
  }
  if (bytes.size() % sizeof(Unit) != 0) out += spoiled;
}

}  // namespace

Encoding marked_encoding(std::string_view head) {
  using namespace std::string_view_literals;
  if (head.starts_with("\xFF\xFE\0\0"sv)) return Encoding::utf32_le;
  if (head.starts_with("\0\0\xFE\xFF"sv)) return Encoding::utf32_be;
  if (head.starts_with("\xFF\xFE")) return Encoding::utf16_le;
  return head.starts_with("\xFE\xFF") ? Encoding::utf16_be : Encoding::utf8;
}

void append_as_utf8(std::string& out, std::string_view bytes, Encoding encoding, char spoiled) {
  const bool is_big = encoding == Encoding::utf16_be || encoding == Encoding::utf32_be;
  const std::endian order = is_big ? std::endian::big : std::endian::little;
  if (encoding == Encoding::utf8)
    out += bytes.substr(bytes.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0);
  else if (is_utf16(encoding))
    append_units<char16_t>(out, bytes, order, spoiled);
  else
    append_units<char32_t>(out, bytes, order, spoiled);
}

}  // namespace weir
