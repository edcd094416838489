#include "base/wire/layout.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "base/text/json_text.h"
#include "base/wire/codec.h"

namespace weir::wire {
namespace {

using Kind = FieldType::Kind;

template <class T>
const T& value_at(const char* place) {
  return *reinterpret_cast<const T*>(place);
}

template <class T>
T& value_at(char* place) {
  return *reinterpret_cast<T*>(place);
}

bool equal_values(const FieldType& type, const char* a, const char* b);

/// Compares one field of two structures. Most fields are numbers, and these take no call.
[[gnu::always_inline]] inline bool equal_fields(const Layout::Field& f, const char* a, const char* b) {
  if (f.type->kind == Kind::int32) return value_at<int32_t>(a + f.offset) == value_at<int32_t>(b + f.offset);
  if (f.type->kind == Kind::int64) return value_at<int64_t>(a + f.offset) == value_at<int64_t>(b + f.offset);
  return equal_values(*f.type, a + f.offset, b + f.offset);
}

bool equal_values(const FieldType& type, const char* a, const char* b) {
  switch (type.kind) {
    case Kind::string:
      return value_at<std::string>(a) == value_at<std::string>(b);
    case Kind::bytes:
      return value_at<std::vector<uint8_t>>(a) == value_at<std::vector<uint8_t>>(b);
    case Kind::records:
      return value_at<BufferChain>(a).empty() && value_at<BufferChain>(b).empty();  // no default has records
    case Kind::array:
    case Kind::optional: {
      const FieldType::Elements x = type.elements(a), y = type.elements(b);
      if (x.count != y.count) return false;
      for (size_t at = 0; at < x.count * type.element->size; at += type.element->size) {
        if (!equal_values(*type.element, x.data + at, y.data + at)) return false;
      }
      return true;
    }
    case Kind::structure: {
      const auto same = [&](const Layout::Field& f) { return equal_fields(f, a, b); };
      const Layout& layout = *type.layout;
      return std::ranges::all_of(layout.untagged, same) && std::ranges::all_of(layout.tagged, same);
    }
    default:
      return std::memcmp(a, b, type.size) == 0;
  }
}

struct Encoder {
  Writer& out;
  int16_t version;
  bool flexible;

  void structure(const Layout& layout, const char* object) {
    for (const Layout::Field& f : layout.untagged) {
      if (f.facet.present(version)) write(f, object);
    }
    if (flexible) tagged_fields(layout, object);
  }

  /// KIP-482: a tagged field is left out while it has its default.
  void tagged_fields(const Layout& layout, const char* object) {
    if (layout.tagged.empty()) return out.uvarint(0);
    const char* defaults = layout.defaults();
    const auto is_sent = [&](const Layout::Field& f) {
      return f.facet.present(version) && !equal_fields(f, object, defaults);
    };
    const auto count = std::ranges::count_if(layout.tagged, is_sent);
    out.uvarint(static_cast<uint32_t>(count));
    if (count == 0) return;
    for (const Layout::Field& f : layout.tagged) {
      if (!is_sent(f)) continue;
      Writer content(128);
      Encoder{content, version, flexible}.write(f, object);
      out.uvarint(static_cast<uint32_t>(f.facet.tag));
      out.uvarint(static_cast<uint32_t>(content.size()));
      for (const Buffer& b : content.finish()) out.raw(b);
    }
  }

  [[gnu::always_inline]] void write(const Layout::Field& f, const char* object) {
    if (!write_number(f.type->kind, object + f.offset)) write(*f.type, object + f.offset, f.facet.may_be_null(version));
  }

  /// Most fields are numbers, and these take no call. Returns false for other kinds.
  [[gnu::always_inline]] bool write_number(Kind kind, const char* v) {
    if (kind == Kind::int32)
      out.fixed(value_at<int32_t>(v));
    else if (kind == Kind::int64)
      out.fixed(value_at<int64_t>(v));
    else if (kind == Kind::int16 || kind == Kind::uint16)
      out.fixed(value_at<int16_t>(v));
    else
      return false;
    return true;
  }

  void write(const FieldType& type, const char* v, bool may_be_null) {
    switch (type.kind) {
      case Kind::boolean:
        return out.boolean(value_at<bool>(v));
      case Kind::int8:
        return out.fixed(value_at<int8_t>(v));
      case Kind::float64:
        return out.float64(value_at<double>(v));
      case Kind::uuid:
        return out.uuid(value_at<Uuid>(v));
      case Kind::string:
        return out.string(value_at<std::string>(v), flexible);
      case Kind::bytes:
        out.bytes_length(value_at<std::vector<uint8_t>>(v).size(), flexible);
        return out.raw(value_at<std::vector<uint8_t>>(v));
      case Kind::records:
        out.bytes_length(chain_size(value_at<BufferChain>(v)), flexible);
        return out.splice(value_at<BufferChain>(v));
      case Kind::array:
        return write_array(*type.element, type.elements(v));
      case Kind::optional:
        return write_optional(*type.element, type.elements(v).data, may_be_null);
      case Kind::structure:
        return structure(*type.layout, v);
      default:
        write_number(type.kind, v);
    }
  }

  void write_array(const FieldType& element, FieldType::Elements all) {
    out.array_length(all.count, flexible);
    if (all.count == 0) return;
    const Layout* layout = element.layout;
    for (const char* v = all.data; v != all.data + all.count * element.size; v += element.size) {
      if (layout)
        structure(*layout, v);
      else if (!write_number(element.kind, v))
        write(element, v, false);
    }
  }

  /// `v` is null for no value.
  void write_optional(const FieldType& type, const char* v, bool may_be_null) {
    if (type.kind == Kind::structure) {
      if (may_be_null) out.fixed<int8_t>(v ? 1 : -1);
      if (v || !may_be_null) structure(*type.layout, v ? v : type.layout->defaults());
    } else if (v) {
      write(type, v, false);
    } else if (type.kind == Kind::string) {
      may_be_null ? out.null_string(flexible) : out.string("", flexible);
    } else {
      may_be_null ? out.null_length(flexible) : out.array_length(0, flexible);  // empty bytes look the same
    }
  }
};

struct Decoder {
  Reader& in;
  int16_t version;
  bool flexible;

  void structure(const Layout& layout, char* object) {
    for (const Layout::Field& f : layout.untagged) {
      if (f.facet.present(version)) read(f, object);
    }
    if (!flexible) return;
    for (uint32_t count = in.uvarint(); count > 0 && in.ok(); --count) {
      const int64_t tag = in.uvarint();
      const uint32_t size = in.uvarint();
      if (size > in.left()) in.fail(ErrorCode::truncated, "tagged field");
      if (!in.ok()) break;
      const uint8_t* end = in.push_limit(size);
      for (const Layout::Field& f : layout.tagged) {
        if (f.facet.tag == tag && f.facet.present(version)) read(f, object);
      }
      in.pop_limit(end);
    }
  }

  [[gnu::always_inline]] void read(const Layout::Field& f, char* object) {
    if (!read_number(f.type->kind, object + f.offset)) read(*f.type, object + f.offset, f.facet.may_be_null(version));
  }

  [[gnu::always_inline]] bool read_number(Kind kind, char* v) {
    if (kind == Kind::int32)
      value_at<int32_t>(v) = in.fixed<int32_t>();
    else if (kind == Kind::int64)
      value_at<int64_t>(v) = in.fixed<int64_t>();
    else if (kind == Kind::int16 || kind == Kind::uint16)
      value_at<int16_t>(v) = in.fixed<int16_t>();
    else
      return false;
    return true;
  }

  void read(const FieldType& type, char* v, bool may_be_null) {
    switch (type.kind) {
      case Kind::boolean:
        value_at<bool>(v) = in.boolean();
        return;
      case Kind::int8:
        value_at<int8_t>(v) = in.fixed<int8_t>();
        return;
      case Kind::float64:
        value_at<double>(v) = in.float64();
        return;
      case Kind::uuid:
        value_at<Uuid>(v) = in.uuid();
        return;
      case Kind::string:
      case Kind::bytes:
      case Kind::records:
      case Kind::array:
        if (const int32_t n = length(type.kind, false); n >= 0) read_contents(type, v, static_cast<size_t>(n));
        return;
      case Kind::optional:
        return read_optional(type, v, may_be_null);
      case Kind::structure:
        return structure(*type.layout, v);
      default:
        read_number(type.kind, v);
    }
  }

  void read_optional(const FieldType& type, char* v, bool may_be_null) {
    const FieldType& element = *type.element;
    if (element.kind == Kind::structure) {
      const bool null = may_be_null && in.fixed<int8_t>() < 0;
      auto* value = static_cast<char*>(type.assign(v, null ? 0 : 1));
      if (!null) structure(*element.layout, value);
      return;
    }
    const int32_t n = length(element.kind, may_be_null);
    auto* value = static_cast<char*>(type.assign(v, n < 0 ? 0 : 1));
    if (n >= 0) read_contents(element, value, static_cast<size_t>(n));
  }

  /// -1 for null; if null is not allowed, the reader fails.
  int32_t length(Kind kind, bool may_be_null) {
    const int32_t n = kind == Kind::string  ? in.string_length(flexible)
                      : kind == Kind::array ? in.array_length(flexible)
                                            : in.bytes_length(flexible);
    if (n < 0 && !may_be_null) in.fail(ErrorCode::malformed, "null where none is allowed");
    return n;
  }

  void read_contents(const FieldType& type, char* v, size_t n) {
    if (type.kind == Kind::string) {
      value_at<std::string>(v) = as_string(in.raw(n));
    } else if (type.kind == Kind::bytes) {
      const ConstBytes bytes = in.raw(n);
      value_at<std::vector<uint8_t>>(v).assign(bytes.begin(), bytes.end());
    } else if (type.kind == Kind::records) {
      value_at<BufferChain>(v) = in.records(n);
    } else if (in.charge(n * type.element->size)) {  // before anything is allocated: the length may be false
      read_elements(*type.element, static_cast<char*>(type.assign(v, n)), n);
    }
  }

  void read_elements(const FieldType& element, char* v, size_t count) {
    const Layout* layout = element.layout;
    for (; count > 0 && in.ok(); --count, v += element.size) {
      if (layout)
        structure(*layout, v);
      else if (!read_number(element.kind, v))
        read(element, v, false);
    }
  }
};

struct Printer {
  std::string out;
  int16_t version;

  void structure(const Layout& layout, const char* object) {
    out += '{';
    for (const auto* fields : {&layout.untagged, &layout.tagged}) {
      for (const Layout::Field& f : *fields) {
        if (!f.facet.present(version)) continue;
        out.append("\"").append(f.name).append("\":");
        print(*f.type, object + f.offset);
        out += ',';
      }
    }
    close('}');
  }

  void print(const FieldType& type, const char* v) {
    if (type.kind == Kind::structure) return structure(*type.layout, v);
    if (!type.element) {
      out += text_of(type.kind, v);
      return;
    }
    const FieldType::Elements all = type.elements(v);
    if (type.kind == Kind::optional) {
      if (all.count > 0)
        print(*type.element, all.data);
      else
        out += "null";
      return;
    }
    out += '[';
    for (size_t i = 0; i < all.count; ++i) {
      print(*type.element, all.data + i * type.element->size);
      out += ',';
    }
    close(']');
  }

  void close(char bracket) {
    if (out.back() == ',') out.pop_back();
    out += bracket;
  }

  static std::string text_of(Kind kind, const char* v) {
    switch (kind) {
      case Kind::boolean:
        return value_at<bool>(v) ? "true" : "false";
      case Kind::int8:
        return std::to_string(value_at<int8_t>(v));
      case Kind::int16:
        return std::to_string(value_at<int16_t>(v));
      case Kind::uint16:
        return std::to_string(value_at<uint16_t>(v));
      case Kind::int32:
        return std::to_string(value_at<int32_t>(v));
      case Kind::int64:
        return std::to_string(value_at<int64_t>(v));
      case Kind::float64:
        return std::to_string(value_at<double>(v));
      case Kind::uuid:
        return json_text(value_at<Uuid>(v).to_string());
      case Kind::string:
        return json_text(value_at<std::string>(v));
      case Kind::bytes:
        return "\"<" + std::to_string(value_at<std::vector<uint8_t>>(v).size()) + " bytes>\"";
      default:
        return "\"<" + std::to_string(chain_size(value_at<BufferChain>(v))) + " bytes>\"";
    }
  }
};

}  // namespace

Status decode_message(Reader& in, const Layout& layout, void* message, int16_t version) {
  if (version < layout.min_version || version > layout.max_version)
    return Error(ErrorCode::unsupported_version, "message version");
  Decoder{in, version, version >= layout.flexible_since}.structure(layout, static_cast<char*>(message));
  return in.status();
}

void encode_message(Writer& out, const Layout& layout, const void* message, int16_t version) {
  CHECK(version >= layout.min_version && version <= layout.max_version, "message has no such version", version);
  Encoder{out, version, version >= layout.flexible_since}.structure(layout, static_cast<const char*>(message));
}

std::string message_text(const Layout& layout, const void* message, int16_t version) {
  Printer printer{"", version};
  printer.structure(layout, static_cast<const char*>(message));
  return std::move(printer.out);
}

}  // namespace weir::wire
