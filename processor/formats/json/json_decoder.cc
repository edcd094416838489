#include "processor/formats/json/json_decoder.h"

#include <cstring>
#include <optional>
#include <utility>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/expr/time_parser.h"
#include "processor/formats/json/json_reader.h"
#include "processor/formats/json/json_repair.h"
#include "processor/formats/json/json_scan.h"
#include "processor/formats/json/json_values.h"

namespace weir::processor {

using namespace json_scan;
using Outcome = JsonDecoder::Outcome;

namespace {

/// Readable behind a value: a separator and the first words of what follows.
constexpr size_t kPadding = 64;
static_assert(kPadding >= 2 * kReadAhead);
/// Unread values nested deeper than this are checked by JsonReader.
constexpr int kDepthMax = 64;

bool is_word(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || is_digit(c); }

struct Object;

/// The minute of the last timestamp in a column. Most timestamps of a stream differ from the one before only in their
/// seconds.
class LastMinute {
 public:
  /// `text` has been read as `millis`.
  void remember(std::string_view text, int64_t millis) {
    int64_t within = 0;
    // 24:00 is only valid with zero seconds.
    if (text.size() < kLength || text.size() > kLength + 1 || text[4] != '-' || text.substr(11, 2) == "24") return;
    if (!read_seconds(text.data(), within) || (text.size() > kLength && text.back() != 'Z')) return;
    words_[0] = load(text.data()), words_[1] = load(text.data() + 8);
    millis_ = millis - within;
    known_ = true;
    zone_ = text.size() > kLength;
  }

  /// Reads a JSON string at `p` if it has the same form and minute. Returns its end, or null.
  const char* read(const char* p, int64_t& millis) const {
    if (!known_ || *p++ != '"' || load(p) != words_[0] || load(p + 8) != words_[1] || !read_seconds(p, millis))
      return nullptr;
    p += kLength;
    if ((zone_ && *p++ != 'Z') || *p != '"') return nullptr;
    millis += millis_;
    return p + 1;
  }

 private:
  static constexpr size_t kLength = 23;  // yyyy-MM-dd HH:mm:ss.SSS

  /// Reads ":ss.SSS" behind the minute, as milliseconds.
  static bool read_seconds(const char* text, int64_t& millis) {
    constexpr uint64_t kForm = 0x3030302E30303A;    // ":00.000", the first character lowest
    constexpr uint64_t kLimits = 0x7676767F767A7F;  // adding these sets the high bit of each byte above its limit
    const uint64_t x = load(text + 15) >> 8 ^ kForm;
    auto digit = [x](int at) { return static_cast<int64_t>(x >> 8 * at & 0xFF); };
    millis = digit(1) * 10'000 + digit(2) * 1000 + digit(4) * 100 + digit(5) * 10 + digit(6);
    return ((((x & ~kHighs) + kLimits) | x) & kHighs) == 0;
  }

  uint64_t words_[2] = {};
  int64_t millis_ = 0;
  bool known_ = false, zone_ = false;
};

struct Field {
  /// How its usual values are read.
  enum class Way : uint8_t { skip, text, integer, real, time, row, any };
  Way way = Way::skip;
  Type type;
  Vector* out = nullptr;  // null: no query reads it
  Object* row = nullptr;  // of a ROW that has fields which are read
  LastMinute minute{};
  std::string name;
  std::string path;  // as errors call it

  Way find_way() const {
    if (row) return Way::row;
    if (!out) return Way::skip;
    if (type.kind == TypeKind::string) return Way::text;
    if (type.is_integer()) return Way::integer;
    if (type.is_float()) return Way::real;
    const bool millis = type.kind == TypeKind::timestamp || type.kind == TypeKind::timestamp_ltz;
    return millis && type.precision == 3 ? Way::time : Way::any;
  }
};

/// What stood between two values of an earlier record, such as `,"service":`, and the field that it names. Only speed
/// depends on what is remembered here.
struct Separator {
  static constexpr size_t kWords = 4;
  uint64_t words[kWords] = {~uint64_t{0}};  // matches no text
  uint64_t masks[kWords] = {};
  size_t length = 0;
  Separator* next = nullptr;   // the one that followed last time
  Separator* other = nullptr;  // and the one before, if that was another
  Field* field = nullptr;      // null: not a field of the table

  bool matches(const char* p) const {
    auto difference = [&](size_t i) { return (load(p + 8 * i) & masks[i]) ^ words[i]; };
    return (difference(0) | difference(1)) == 0 && (length <= 16 || (difference(2) | difference(3)) == 0);
  }
};

/// An object whose fields are columns: the record, or a ROW in it.
struct Object {
  /// Separators by a hash of their text, behind three special ones: where the object begins, the text that is too long
  /// to remember, and the one before the first field.
  static constexpr size_t kStart = 0, kForgotten = 1, kFirst = 2, kOthers = 3, kCount = 128;

  Object() {
    for (Separator& s : separators) s.next = s.other = &separators[kStart];
  }
  Object(const Object&) = delete;

  std::vector<Field> fields;
  std::vector<uint8_t*> nulls;  // of all columns inside that are read
  std::vector<Separator> separators = std::vector<Separator>(kCount);
  std::vector<std::unique_ptr<Object>> rows;

  Field* field_named(std::string_view name) {
    for (Field& f : fields)
      if (f.name == name) return &f;
    return nullptr;
  }

  /// Remembers that `text` followed the separator `last`, and returns the separator for it.
  Separator& remember(std::string_view text, Field* field, Separator& last) {
    Separator s;
    if (text.size() > sizeof s.words) {
      separators[kForgotten].field = field;
      return separators[kForgotten];
    }
    std::memset(s.words, 0, sizeof s.words);
    std::memcpy(s.words, text.data(), text.size());
    std::memset(s.masks, 0xFF, text.size());
    s.length = text.size();
    s.field = field;
    size_t slot = kFirst;  // it has no comma, so it must not follow another field
    if (&last != &separators[kStart]) {
      uint64_t hash = 0;
      for (uint64_t w : s.words) hash = (hash ^ w) * 0x9E3779B97F4A7C15;
      slot = kOthers + (hash >> 32) % (kCount - kOthers);
      for (int tries = 0; tries < 4 && separators[slot].length > 0; ++tries) {
        if (std::memcmp(separators[slot].words, s.words, sizeof s.words) == 0) break;
        slot = slot + 1 < kCount ? slot + 1 : kOthers;
      }
    }
    s.next = separators[slot].next, s.other = separators[slot].other;
    separators[slot] = s;
    last.other = std::exchange(last.next, &separators[slot]);
    return separators[slot];
  }
};

/// In an inferred table, a wrong element makes its whole collection a misfit, because only that is counted.
JsonFormat for_collections(JsonFormat format) {
  if (format.exact_types) format.ignore_parse_errors = false;
  return format;
}

}  // namespace

struct JsonDecoder::Impl {
  const JsonFormat format;
  std::vector<Vector> storage;
  std::vector<const Vector*> columns;
  Object record;
  JsonValues values;
  std::string failure;
  const char* end = nullptr;  // of the record being read
  // The record that JsonReader reads, and the position in its array of rows.
  std::optional<JsonReader> text;
  std::string converted;  // what `text` reads if the record was not plain UTF-8, or had to be repaired
  bool more = false, stray_element = false;
  Misfit misfit = Misfit::none;

  Impl(const JsonFormat& f, const std::vector<RecordField>& fields, size_t value_count, const std::vector<int>& wanted)
      : format(f), storage(value_count), columns(value_count), values(for_collections(f)) {
    for (int number : wanted) columns[static_cast<size_t>(number)] = &storage[static_cast<size_t>(number)];
    for (const RecordField& field : fields) add(record, field.name, *field.column, field.number, {});
    for (size_t i = 0; i < columns.size(); ++i)
      if (storage[i].null.empty()) columns[i] = nullptr;  // a value of another part of the record
  }

  void add(Object& to, const std::string& name, const TableColumn& column, int number, const std::string& prefix) {
    Field field{.type = column.type, .name = name, .path = prefix + name};
    auto n = static_cast<size_t>(number);
    if (columns[n]) {
      storage[n].reset(column.type);
      field.out = &storage[n];
      if (column.element) values.set_element(storage[n], *column.element);
      to.nulls.push_back(field.out->null.data());
    }
    auto row = std::make_unique<Object>();
    for (const TableColumn& f : column.fields) add(*row, f.name, f, f.number, field.path + ".");
    if (!row->nulls.empty() || (field.out && !column.fields.empty())) {
      to.nulls.insert(to.nulls.end(), row->nulls.begin(), row->nulls.end());
      field.row = row.get();
      to.rows.push_back(std::move(row));
    }
    field.way = field.find_way();
    to.fields.push_back(std::move(field));
  }

  static void clear_row(const Object& o, size_t row) {
    for (uint8_t* null : o.nulls) null[row] = 1;
  }

  // Ordinary records. A null pointer: the record must be read again, exactly.

  const char* skip_blanks(const char* p) const {
    while (p < end && (*p == ' ' || *p == '\n' || *p == '\t' || *p == '\r')) ++p;
    return p;
  }

  /// Moves behind a string of which `p` is the first character. `escaped`: whether it has escapes.
  const char* skip_string(const char* p, bool& escaped) const {
    for (;;) {
      if (p >= end || (p = find_special(p, end)) >= end) return nullptr;
      if (*p == '"') return p + 1;
      if (*p == '\\') {
        escaped = true;
        char c = p[1];
        p += 2;
        if (c == 'u') {
          for (int k = 0; k < 4; ++k, ++p)
            if (!is_digit(*p) && !((*p | 32) >= 'a' && (*p | 32) <= 'f')) return nullptr;
        } else if (std::strchr("\"\\/bfnrt", c) == nullptr || c == '\0') {
          return nullptr;
        }
        continue;
      }
      size_t n = utf8_length({p, static_cast<size_t>(end - p)});
      if (n == 0) return nullptr;
      p += n;
    }
  }

  const char* skip_number(const char* p, bool& real) const {
    auto digits = [&] {
      const char* from = p;
      while (p < end && is_digit(*p)) ++p;
      return p - from;
    };
    if (*p == '-') ++p;
    bool zero = *p == '0';
    auto whole = digits();
    if (whole == 0 || (zero && whole > 1)) return nullptr;
    real = false;
    if (*p == '.') {
      ++p, real = true;
      if (digits() == 0) return nullptr;
    }
    if ((*p | 32) == 'e') {
      ++p, real = true;
      if (*p == '+' || *p == '-') ++p;
      if (digits() == 0) return nullptr;
    }
    return p;
  }

  const char* skip_word(const char* p) const {
    std::string_view word = *p == 't' ? "true" : *p == 'f' ? "false" : "null";
    if (std::memcmp(p, word.data(), word.size()) != 0) return nullptr;
    return is_word(p[word.size()]) ? nullptr : p + word.size();
  }

  const char* skip_value(const char* p, int depth) const {
    bool ignored = false;
    if (p >= end) return nullptr;
    if (*p == '"') return skip_string(p + 1, ignored);
    if (*p == '-' || is_digit(*p)) return skip_number(p, ignored);
    if (*p != '{' && *p != '[') return skip_word(p);
    if (depth == kDepthMax) return nullptr;
    const char close = *p == '{' ? '}' : ']';
    p = skip_blanks(p + 1);
    if (p < end && *p == close) return p + 1;
    for (;;) {
      if (close == '}') {
        if (p >= end || *p != '"') return nullptr;
        if (!(p = skip_string(p + 1, ignored))) return nullptr;
        p = skip_blanks(p);
        if (p >= end || *p != ':') return nullptr;
        p = skip_blanks(p + 1);
      }
      if (!(p = skip_value(p, depth + 1))) return nullptr;
      p = skip_blanks(p);
      if (p >= end) return nullptr;
      if (*p == close) return p + 1;
      if (*p != ',') return nullptr;
      p = skip_blanks(p + 1);
    }
  }

  struct Separated {
    const char* p = nullptr;
    Separator* by = nullptr;  // null: `p` is the end of the object
  };
  /// Moves to the next value of an object and finds its field, whatever the separator looks like.
  [[gnu::noinline]] Separated read_separator(Object& o, const char* from, Separator& last) {
    if (last.other->matches(from)) {
      std::swap(last.next, last.other);
      return {from + last.next->length, last.next};
    }
    const char* p = skip_blanks(from);
    if (p < end && *p == '}') return {p};
    if (&last != &o.separators[Object::kStart]) {
      if (p >= end || *p != ',') return {};
      p = skip_blanks(p + 1);
    }
    if (p >= end || *p != '"') return {};
    const char* name = p + 1;
    bool escaped = false;
    if (!(p = skip_string(name, escaped)) || escaped) return {};
    Field* field = o.field_named({name, static_cast<size_t>(p - 1 - name)});
    p = skip_blanks(p);
    if (p >= end || *p != ':') return {};
    p = skip_blanks(p + 1);
    return {p, &o.remember({from, static_cast<size_t>(p - from)}, field, last)};
  }

  /// Reads an object after its opening brace. Most of a job's time is spent here.
  const char* read_object(Object& o, const char* p, size_t row) {
    const char* const stop = end;  // stays in a register
    Separator* at = &o.separators[Object::kStart];
    size_t missing = o.fields.size();
    for (;;) {
      if (p >= stop) return nullptr;
      if (*p == '}') break;
      if (at->next->matches(p)) [[likely]] {
        at = at->next;
        p += at->length;
      } else {
        const Separated next = read_separator(o, p, *at);
        if (!next.p) return nullptr;
        p = next.p, at = next.by;
        if (!at) break;
      }
      if (p >= stop) return nullptr;
      Field* field = missing > 0 ? at->field : nullptr;
      if (field) --missing;
      const Field::Way way = field ? field->way : Field::Way::skip;
      // These branches are predicted better than the indirect jump of a switch.
      if (way == Field::Way::skip)
        p = skip_usual(p, stop);
      else if (way == Field::Way::integer)
        p = read_integer(p, *field->out, row);
      else if (way == Field::Way::text)
        p = read_text(p, stop, *field->out, row);
      else
        p = read_other(*field, p, row);
      if (!p) return nullptr;
    }
    return missing == 0 || !format.fail_on_missing_field ? p + 1 : nullptr;
  }

  [[gnu::always_inline]] const char* skip_usual(const char* p, const char* stop) const {
    if (*p == '"') {
      const char* special = find_special(p + 1, stop);
      if (special < stop && *special == '"') return special + 1;
    } else if (const int n = leading_digits(load(p)); n > 0 && n < 8 && p[n] == ',' && *p != '0') {
      return p + n;
    }
    return skip_value(p, 0);
  }

  [[gnu::always_inline]] const char* read_text(const char* p, const char* stop, Vector& out, size_t row) {
    if (is_digit(*p)) return read_number_as_text(p, out, row);
    const char* special = find_special(p + 1, stop);
    if (*p != '"' || special >= stop || *special != '"') [[unlikely]]
      return read_any(p, out, row);
    out.strings[row] = {p + 1, static_cast<size_t>(special - p - 1)};
    out.null[row] = 0;
    return special + 1;
  }

  /// A monitor reads all its numbers so.
  const char* read_number_as_text(const char* start, Vector& out, size_t row) {
    const auto after_digits = [](const char* p) {
      const int n = leading_digits(load(p));
      return p + (n < 8 ? n : n + leading_digits(load(p + 8)));
    };
    const char* const point = after_digits(start);
    const char* const p = *point == '.' ? after_digits(point + 1) : point;
    const bool is_plain = (*start != '0' || point == start + 1) && p != point + 1 && (*p == ',' || *p == '}');
    if (!is_plain || p >= end) return read_any(start, out, row);
    out.strings[row] = {start, static_cast<size_t>(p - start)};
    out.null[row] = 0;
    return p;
  }

  [[gnu::always_inline]] const char* read_integer(const char* start, Vector& out, size_t row) {
    const char* p = start;
    const bool negative = *p == '-';
    if (negative) [[unlikely]]
      ++p;
    uint64_t digits = 0;
    const int n = read_digits(p, 18, digits);
    if (n == 0 || n > 18 || (*p == '0' && n > 1) || p[n] == '.' || (p[n] | 32) == 'e') [[unlikely]]
      return read_any(start, out, row);
    const int64_t v = negative ? -static_cast<int64_t>(digits) : static_cast<int64_t>(digits);
    if (out.type.kind != TypeKind::bigint && wrap_to(out.type.kind, v) != v) return nullptr;
    out.ints[row] = v;
    out.null[row] = 0;
    return p + n;
  }

  [[gnu::noinline]] const char* read_other(Field& field, const char* p, size_t row) {
    if (field.way == Field::Way::time) return read_time(field, p, row);
    if (field.way == Field::Way::row) return read_row(field, p, row);
    return field.way == Field::Way::real ? read_real(p, *field.out, row) : read_any(p, *field.out, row);
  }

  const char* read_row(const Field& field, const char* p, size_t row) {
    clear_row(*field.row, row);  // the field may be repeated
    bool null = *p == 'n';
    if (field.out) field.out->null[row] = null;
    if (null) return skip_word(p);
    return *p == '{' ? read_object(*field.row, p + 1, row) : nullptr;
  }

  const char* read_time(Field& field, const char* p, size_t row) {
    Vector& out = *field.out;
    if (const char* next = field.minute.read(p, out.ints[row])) return out.null[row] = 0, next;
    const char* next = read_any(p, out, row);
    if (next && *p == '"') field.minute.remember({p + 1, static_cast<size_t>(next - p - 2)}, out.ints[row]);
    return next;
  }

  const char* read_real(const char* start, Vector& out, size_t row) {
    const bool negative = *start == '-';
    const char* p = start + negative;
    uint64_t digits = 0;
    int n = read_digits(p, 16, digits), fraction = 0;
    if (n == 0 || n > 16 || (n > 1 && *p == '0')) return read_any(start, out, row);
    p += n;
    if (*p == '.') {
      fraction = read_digits(p + 1, 16, digits);
      p += 1 + fraction;
      if (fraction == 0) return read_any(start, out, row);
    }
    // Up to 2^53 and 10^22, both numbers are exact, and so is the rounding of their quotient.
    if ((*p | 32) == 'e' || n + fraction > 17 || digits > uint64_t{1} << 53) return read_any(start, out, row);
    static constexpr double kTens[] = {1,   1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7, 1e8,
                                       1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16};
    double v = static_cast<double>(digits) / kTens[fraction];
    if (negative) v = -v;
    out.reals[row] = out.type.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(v)) : v;
    out.null[row] = 0;
    return p;
  }

  /// Reads a value of any form for a column of any type.
  [[gnu::noinline]] const char* read_any(const char* p, Vector& out, size_t row) {
    const char* start = p;
    if (*p == '"') {
      bool escaped = false;
      if (!(p = skip_string(p + 1, escaped))) return nullptr;
      if (!escaped) return values.store_string({start + 1, static_cast<size_t>(p - start - 2)}, out, row) ? p : nullptr;
    } else if (*p == '-' || is_digit(*p)) {
      bool real = false;
      if (!(p = skip_number(p, real))) return nullptr;
      return values.store_number({start, static_cast<size_t>(p - start)}, real, out, row) ? p : nullptr;
    } else if (*p != '{' && *p != '[') {
      if (!(p = skip_word(p))) return nullptr;
      if (*start != 'n') return values.store_boolean(*start == 't', out, row) ? p : nullptr;
      out.null[row] = 1;
      return p;
    }
    JsonReader in({start, static_cast<size_t>(end - start)});
    JsonReader::Value value;
    return in.value(value, numbers_for(out.type)) && values.store(value, out, row) ? start + in.position() : nullptr;
  }

  [[gnu::always_inline]] bool decode_quickly(std::string_view value, size_t readable, size_t row) {
    if (readable < value.size() + kPadding) {
      auto* copy = reinterpret_cast<char*>(values.arena().allocate(value.size() + kPadding));
      std::memcpy(copy, value.data(), value.size());
      std::memset(copy + value.size(), 0, kPadding);
      value = {copy, value.size()};
    }
    end = value.data() + value.size();
    const char* p = skip_blanks(value.data());
    if (p >= end || *p != '{') return false;
    clear_row(record, row);
    p = read_object(record, p + 1, row);
    return p && p <= end && (!format.exact_types || skip_blanks(p) == end);
  }

  // Any record, read exactly by JsonReader.

  Outcome broken(const char* why) {
    more = false;
    if (format.ignore_parse_errors && !format.exact_types) return Outcome::dropped;
    failure = std::string("the record is not a JSON object: ") + why;
    return Outcome::failed;
  }

  void describe_misfit(const Field& field, const JsonReader::Value& value) {
    const char* quote = value.kind == JsonReader::Kind::string ? "\"" : "";
    failure = "field `" + field.path + "` is not a valid " + type_name(field.type) + ": " + quote +
              value.text.substr(0, 60) + quote;
    failure += time_zone_hint(value.text, field.type);
    if (field.type.is_any_timestamp() && !field.type.is_instant() && format.timestamps == TimestampFormat::sql &&
        parse_timestamp(value.text, TimeLayout::iso))
      failure += "; set the format's option 'timestamp-format.standard' to 'ISO-8601'";
  }

  /// Reads an object after its opening brace.
  Outcome read_exactly(Object& o, size_t row) {
    clear_row(o, row);
    std::vector<uint8_t> seen(o.fields.size());
    size_t found = 0;
    std::string name;
    JsonReader::Value value;
    if (!text->accept('}')) {
      do {
        if (!text->name(name)) return broken(text->problem());
        const Field* field = found < o.fields.size() ? o.field_named(name) : nullptr;
        if (field) ++found, seen[static_cast<size_t>(field - o.fields.data())] = 1;
        if (!field || (!field->out && !field->row)) {
          if (!text->skip_value()) return broken(text->problem());
          continue;
        }
        if (field->row) {
          clear_row(*field->row, row);
          if (text->accept('{')) {
            if (field->out) field->out->null[row] = 0;
            Outcome inner = read_exactly(*field->row, row);
            if (inner != Outcome::decoded) return inner;
            continue;
          }
        }
        if (!text->value(value, numbers_for(field->type))) return broken(text->problem());
        bool null = value.kind == JsonReader::Kind::null;
        values.met_wide_number = false;
        if (!field->row && values.store(value, *field->out, row)) continue;
        if (field->out) field->out->null[row] = 1;
        if (null) continue;
        if (misfit == Misfit::too_narrow) continue;
        describe_misfit(*field, value);
        misfit = format.exact_types && values.met_wide_number ? Misfit::too_narrow : Misfit::other_type;
        if (!format.ignore_parse_errors) return Outcome::failed;
      } while (text->accept(','));
      if (!text->accept('}')) return broken("an object needs `,` or `}`");
    }
    if (!format.fail_on_missing_field || found == o.fields.size()) return Outcome::decoded;
    if (format.ignore_parse_errors) return Outcome::dropped;  // only jobs of release 0.1.0 have both options
    size_t f = 0;
    while (seen[f]) ++f;
    failure = "field `" + o.fields[f].path + "` is missing";
    return Outcome::failed;
  }

  /// Moves past the opening brace of the array's next object.
  void seek_object() {
    for (more = true; !text->accept(']');) {
      text->accept(',');
      if (text->accept('{')) return;
      JsonReader::Value other;
      text->value(other);
      stray_element = other.kind != JsonReader::Kind::null && (!format.ignore_parse_errors || format.exact_types);
      if (stray_element) return;
    }
    more = false;
  }

  Outcome decode_exactly(std::string_view value, size_t row) {
    const bool has_schema_id = value.size() > 5 && value[0] == 0 && value[1] == 0;
    if (to_utf8(value, converted)) value = converted;
    if (format.repairs) {
      value = converted = repaired_json(value);
      if (decode_quickly(value, value.size(), row)) return Outcome::decoded;
    }
    text.emplace(value);
    if (format.exact_types) {
      if (JsonReader first(value); first.skip_value() && !first.at_end()) return broken("text follows its first value");
    }
    if (text->accept('{')) return read_exactly(record, row);
    if (text->at_end()) return Outcome::skipped;
    if (!text->accept('['))
      return broken(has_schema_id ? "it seems to begin with the id of a schema; try the format 'avro-confluent', "
                                    "'protobuf' or 'json-registry'"
                                  : "it starts with neither { nor [");
    // An array gives rows only if all of it is well-formed.
    JsonReader whole(value);
    if (!whole.skip_value()) return broken(whole.problem());
    stray_element = false;
    seek_object();
    return more ? decode_next(row) : Outcome::skipped;
  }

  Outcome decode_next(size_t row) {
    if (stray_element) return broken("its array has an element that is not an object");
    Outcome outcome = read_exactly(record, row);
    if (outcome == Outcome::decoded) seek_object();
    return outcome;
  }
};

JsonDecoder::JsonDecoder(const JsonFormat& format, const std::vector<RecordField>& fields, size_t value_count,
                         const std::vector<int>& wanted)
    : impl_(std::make_unique<Impl>(format, fields, value_count, wanted)) {}
JsonDecoder::~JsonDecoder() = default;
Outcome JsonDecoder::decode(std::string_view value, size_t readable, size_t row) {
  impl_->more = false;
  impl_->misfit = Misfit::none;
  if (value.empty()) return Outcome::skipped;
  if (impl_->decode_quickly(value, readable, row)) return Outcome::decoded;
  return impl_->decode_exactly(value, row);
}
size_t JsonDecoder::decode_run(std::span<const std::string_view> values, const char* readable_end, size_t row) {
  impl_->more = false;
  size_t n = 0;
  for (; n < values.size() && !values[n].empty(); ++n)
    if (!impl_->decode_quickly(values[n], static_cast<size_t>(readable_end - values[n].data()), row + n)) break;
  return n;
}
bool JsonDecoder::has_more() const { return impl_->more; }
RecordDecoder::Misfit JsonDecoder::misfit() const { return impl_->misfit; }
Outcome JsonDecoder::decode_next(size_t row) {
  impl_->misfit = Misfit::none;
  return impl_->decode_next(row);
}
void JsonDecoder::clear() { impl_->values.arena().clear(); }
const std::vector<const Vector*>& JsonDecoder::columns() const { return impl_->columns; }
const std::string& JsonDecoder::failure() const { return impl_->failure; }

}  // namespace weir::processor
