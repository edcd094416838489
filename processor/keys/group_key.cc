#include "processor/keys/group_key.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>

#include "base/util/bytes.h"
#include "base/util/short_bytes.h"
#include "processor/keys/ordered_bytes.h"

namespace weir::processor {

namespace {

/// One decoded column of a key.
struct Part {
  bool null = true;
  int64_t bits = 0;
  std::string_view text;
};

[[gnu::always_inline]] inline bool read_part(std::string_view& key, Type type, Part& out) {
  if (key.empty()) return false;
  out.null = key[0] == 0;
  key.remove_prefix(1);
  if (out.null) return true;
  const auto* p = reinterpret_cast<const uint8_t*>(key.data());
  if (type.is_string()) {
    if (key.size() < 4) return false;
    uint32_t n = load_le<uint32_t>(p);
    if (key.size() - 4 < n) return false;
    out.text = key.substr(4, n);
    key.remove_prefix(4 + n);
  } else {
    if (key.size() < 8) return false;
    out.bits = load_le<int64_t>(p);
    key.remove_prefix(8);
  }
  return true;
}

double as_real(int64_t bits) {
  double d;
  std::memcpy(&d, &bits, 8);
  return d;
}

// Each writes a value that is not null, and returns its end.
inline uint8_t* put_part(uint8_t* p, std::string_view text) {
  *p = 1;
  store_le(p + 1, static_cast<uint32_t>(text.size()));
  copy_bytes(p + 5, text.data(), text.size());
  return p + 5 + text.size();
}
inline uint8_t* put_part(uint8_t* p, int64_t v) {
  *p = 1;
  store_le(p + 1, v);
  return p + 9;
}
inline uint8_t* put_part(uint8_t* p, double d) {
  return put_part(p, std::bit_cast<int64_t>(d == 0 ? 0.0 : std::isnan(d) ? std::nan("") : d));
}

/// Appends a column to each key. The space for it must be reserved.
template <class T>
void put_column(const uint8_t* null, const T* values, Selection rows, std::string_view* keys) {
  rows.each([=](size_t i) {
    auto* const begin = reinterpret_cast<uint8_t*>(const_cast<char*>(keys[i].data()));
    uint8_t* p = begin + keys[i].size();
    if (null[i])
      *p++ = 0;
    else
      p = put_part(p, values[i]);
    keys[i] = {reinterpret_cast<const char*>(begin), static_cast<size_t>(p - begin)};
  });
}

}  // namespace

std::string_view GroupKeyCodec::encode(const std::vector<const Vector*>& columns, size_t row,
                                       std::vector<uint8_t>& into) const {
  size_t need = 0;
  for (size_t c = 0; c < types_.size(); ++c)
    need += 9 + (types_[c].is_string() && !columns[c]->null[row] ? columns[c]->strings[row].size() : 0);
  if (into.size() < need) into.resize(need * 2);
  uint8_t* p = into.data();
  for (size_t c = 0; c < types_.size(); ++c) {
    const Vector& v = *columns[c];
    if (v.null[row])
      *p++ = 0;
    else if (types_[c].is_string())
      p = put_part(p, v.strings[row]);
    else
      p = types_[c].is_float() ? put_part(p, v.reals[row]) : put_part(p, v.ints[row]);
  }
  return {reinterpret_cast<const char*>(into.data()), static_cast<size_t>(p - into.data())};
}

void GroupKeyCodec::decode(std::string_view key, std::vector<Vector>& columns, size_t first_column, size_t row) const {
  for (size_t c = 0; c < types_.size(); ++c) {
    Part part;
    Vector& v = columns[first_column + c];
    v.null[row] = !read_part(key, types_[c], part) || part.null;
    if (v.null[row]) continue;
    if (types_[c].is_string())
      v.strings[row] = part.text;
    else if (types_[c].is_float())
      v.reals[row] = as_real(part.bits);
    else
      v.ints[row] = part.bits;
  }
}

bool GroupKeyCodec::less(std::string_view a, std::string_view b) const {
  for (Type t : types_) {
    Part x, y;
    read_part(a, t, x);
    read_part(b, t, y);
    if (x.null != y.null) return x.null;
    if (x.null) continue;
    if (t.is_string()) {
      if (int c = x.text.compare(y.text)) return c < 0;
    } else if (x.bits != y.bits) {
      if (!t.is_float()) return x.bits < y.bits;
      double p = as_real(x.bits), q = as_real(y.bits);
      if (p != q && !std::isnan(p) && !std::isnan(q)) return p < q;
      return std::isnan(q) && !std::isnan(p);
    }
  }
  return false;
}

uint64_t GroupKeyCodec::prefix(std::string_view key) const {
  Part first;
  if (types_.empty() || !read_part(key, types_[0], first) || first.null) return 0;
  if (types_[0].is_string()) {
    uint8_t bytes[8] = {};
    std::memcpy(bytes, first.text.data(), std::min<size_t>(first.text.size(), 8));
    return std::max<uint64_t>(1, load_be<uint64_t>(bytes));
  }
  return std::max<uint64_t>(1, types_[0].is_float() ? ordered_bits(as_real(first.bits)) : ordered_bits(first.bits));
}

void GroupKeyCodec::append_ordered(std::string_view key, std::string& out) const {
  for (Type t : types_) {
    Part part;
    read_part(key, t, part);
    out += part.null ? '\0' : '\1';
    if (part.null) continue;
    if (t.is_string())
      append_ordered_text(out, part.text);
    else
      append_ordered_bits(out, t.is_float() ? ordered_bits(as_real(part.bits)) : ordered_bits(part.bits));
  }
}

bool GroupKeyCodec::from_ordered(std::string_view in, std::string& key) const {
  key.clear();
  for (Type t : types_) {
    if (in.empty()) return false;
    key += in[0];
    bool null = in[0] == 0;
    in.remove_prefix(1);
    if (null) continue;
    uint8_t word[8];
    if (t.is_string()) {
      size_t size_at = key.size();
      key.append(4, '\0');
      size_t i = 0;
      for (;; ++i) {
        if (i + 1 >= in.size()) return false;
        if (in[i] == 0 && in[i + 1] == 0) break;
        key += in[i];
        if (in[i] == 0) ++i;
      }
      in.remove_prefix(i + 2);
      store_le(word, static_cast<uint32_t>(key.size() - size_at - 4));
      std::memcpy(key.data() + size_at, word, 4);
      continue;
    }
    if (in.size() < 8) return false;
    const uint64_t bits = ordered_bits_at(in);
    in.remove_prefix(8);
    store_le(word, t.is_float() ? std::bit_cast<int64_t>(ordered_real(bits)) : ordered_int(bits));
    key.append(reinterpret_cast<const char*>(word), 8);
  }
  return in.empty();
}

bool GroupKeyCodec::valid(std::string_view key) const {
  for (Type t : types_) {
    Part part;
    if (!read_part(key, t, part)) return false;
  }
  return key.empty();
}

void EncodedKeys::encode(const GroupKeyCodec& codec, const std::vector<const Vector*>& columns, Selection rows) {
  codec_ = &codec, columns_ = &columns;
  const std::vector<Type>& types = codec.types();
  const size_t fixed = 9 * types.size();
  size_t texts[kBatchRows], need = fixed * rows.count;
  rows.each([&](size_t i) { texts[i] = 0; });
  for (size_t c = 0; c < types.size(); ++c) {
    if (!types[c].is_string()) continue;
    rows.each([&, null = columns[c]->null.data(), strings = columns[c]->strings.data()](size_t i) {
      const size_t size = null[i] ? 0 : strings[i].size();
      texts[i] += size, need += size;
    });
  }
  all_ = need <= kBytesMax;
  if (!all_) return;
  if (bytes_.size() <= need) bytes_.resize(need + need / 2 + 1);
  const char* p = reinterpret_cast<const char*>(bytes_.data());
  std::string_view* keys = keys_.data();
  rows.each([&](size_t i) {
    keys[i] = {p, 0};
    p += fixed + texts[i];
  });
  for (size_t c = 0; c < types.size(); ++c) {
    const Vector& v = *columns[c];
    if (types[c].is_string())
      put_column(v.null.data(), v.strings.data(), rows, keys);
    else if (types[c].is_float())
      put_column(v.null.data(), v.reals.data(), rows, keys);
    else
      put_column(v.null.data(), v.ints.data(), rows, keys);
  }
}

}  // namespace weir::processor
