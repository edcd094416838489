#include "processor/job/scan/scanned_rows.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <optional>

#include "base/util/bytes.h"
#include "base/util/check.h"
#include "base/util/crc32c.h"
#include "processor/expr/time_range.h"
#include "processor/job/scan/piece_reader.h"
#include "processor/ops/operator.h"

namespace weir::processor {

namespace {

static_assert(std::endian::native == std::endian::little, "numbers are copied as they are");

constexpr size_t kCrcBytes = 4;
constexpr size_t kDecimalBytes = 16;
constexpr int64_t kMillisPerDay = 86'400'000;

enum class Form { numbers, reals, nothing, bytes };

Form form_of(Type t) {
  if (t.kind == TypeKind::row) return Form::nothing;
  return t.is_string() ? Form::bytes : t.is_float() ? Form::reals : Form::numbers;
}

template <class T>
void put(std::vector<uint8_t>& out, T v) {
  const size_t at = out.size();
  out.resize(at + sizeof v);
  store_le(out.data() + at, v);
}

// --- numbers

/// Differences of `width` bytes to the smallest.
struct Numbers {
  size_t width = 0, count = 0;
  int64_t least = 0;
  const uint8_t* at = nullptr;
};

/// Calls f with a value of the type that the differences have; there are some.
template <class F>
auto with_type(size_t width, F f) {
  switch (width) {
    case 1:
      return f(uint8_t{});
    case 2:
      return f(uint16_t{});
    case 4:
      return f(uint32_t{});
    default:
      return f(uint64_t{});
  }
}

size_t width_for(uint64_t difference) {
  return difference == 0            ? 0
         : difference <= UINT8_MAX  ? 1
         : difference <= UINT16_MAX ? 2
         : difference <= UINT32_MAX ? 4
                                    : 8;
}

void put_numbers(std::vector<uint8_t>& out, const std::vector<int64_t>& values, size_t first = 0) {
  int64_t least = std::numeric_limits<int64_t>::max(), most = std::numeric_limits<int64_t>::min();
  for (size_t i = first; i < values.size(); ++i) least = std::min(least, values[i]), most = std::max(most, values[i]);
  if (first == values.size()) least = most = 0;
  const size_t width = width_for(static_cast<uint64_t>(most) - static_cast<uint64_t>(least));
  put(out, static_cast<uint8_t>(width));
  put(out, least);
  if (width == 0) return;
  const size_t at = out.size();
  out.resize(at + (values.size() - first) * width);
  with_type(width, [&](auto type) {
    uint8_t* to = out.data() + at;
    for (size_t i = first; i < values.size(); ++i, to += sizeof type)
      store_le(to, static_cast<decltype(type)>(static_cast<uint64_t>(values[i]) - static_cast<uint64_t>(least)));
  });
}

void expand(const Numbers& n, int64_t* to) {
  if (n.width == 0) return std::fill_n(to, n.count, n.least), void();
  with_type(n.width, [&](auto type) {
    for (size_t i = 0; i < n.count; ++i)
      to[i] = static_cast<int64_t>(static_cast<uint64_t>(n.least) + load_le<decltype(type)>(n.at + i * sizeof type));
  });
}

uint64_t sum(const Numbers& n) {
  uint64_t out = static_cast<uint64_t>(n.least) * n.count;
  if (n.width > 0)
    with_type(n.width, [&](auto type) {
      for (size_t i = 0; i < n.count; ++i) out += load_le<decltype(type)>(n.at + i * sizeof type);
    });
  return out;
}

struct Range {
  int64_t least = std::numeric_limits<int64_t>::min(), most = std::numeric_limits<int64_t>::max();
};

bool all_in(const Numbers& n, Range range) {
  uint64_t most = 0;
  if (n.width > 0)
    with_type(n.width, [&](auto type) {
      auto m = type;
      for (size_t i = 0; i < n.count; ++i) m = std::max(m, load_le<decltype(type)>(n.at + i * sizeof type));
      most = m;
    });
  return n.count == 0 || (n.least >= range.least && n.least <= range.most &&
                          most <= static_cast<uint64_t>(range.most) - static_cast<uint64_t>(n.least));
}

/// What expressions may count with.
Range range_of(Type t) {
  constexpr int64_t kSafe = (int64_t{1} << 60) - 1;
  static_assert(is_safe_time(kSafe) && is_safe_time(-kSafe));
  switch (t.kind) {
    case TypeKind::boolean:
      return {0, 1};
    case TypeKind::tinyint:
      return {INT8_MIN, INT8_MAX};
    case TypeKind::smallint:
      return {INT16_MIN, INT16_MAX};
    case TypeKind::integer:
      return {INT32_MIN, INT32_MAX};
    case TypeKind::time:
      return {0, kMillisPerDay - 1};
    case TypeKind::date:
      return {-kSafe / kMillisPerDay, kSafe / kMillisPerDay};
    case TypeKind::bigint:
      return {};
    default:
      return {-kSafe, kSafe};
  }
}

// --- sections

/// Reads values while there are enough bytes; then it fails for good.
class Cursor {
 public:
  explicit Cursor(ConstBytes bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}
  const uint8_t* take(size_t bytes) {
    if (failed_ || bytes > static_cast<size_t>(end_ - at_)) return failed_ = true, nullptr;
    return std::exchange(at_, at_ + bytes);
  }
  template <class T>
  T value() {
    const uint8_t* at = take(sizeof(T));
    return at ? load_le<T>(at) : T{};
  }
  Numbers numbers(size_t count) {
    Numbers n;
    n.width = value<uint8_t>();
    n.least = value<int64_t>();
    n.count = count;
    if (n.width > 8 || !std::has_single_bit(n.width | size_t{n.width == 0})) failed_ = true;
    n.at = take(n.width * count);
    if (failed_) n = {};
    return n;
  }
  bool failed() const { return failed_; }
  bool at_end() const { return !failed_ && at_ == end_; }

 private:
  const uint8_t* at_;
  const uint8_t* end_;
  bool failed_ = false;
};

struct ColumnView {
  const uint8_t* nulls = nullptr;  // null: no row is NULL
  Numbers numbers;                 // values, or the sizes of `bytes`
  const uint8_t* bytes = nullptr;
  size_t bytes_size = 0;

  bool null(size_t row) const { return nulls && (nulls[row / 8] >> (row % 8) & 1); }
};

ColumnView take_column(Cursor& in, Type type, size_t rows) {
  ColumnView out;
  if (in.value<uint8_t>() != 0) out.nulls = in.take((rows + 7) / 8);
  const Form form = form_of(type);
  if (form == Form::numbers) out.numbers = in.numbers(rows);
  if (form == Form::reals) out.bytes = in.take(out.bytes_size = rows * sizeof(double));
  if (form == Form::bytes) {
    out.bytes_size = in.value<uint32_t>();
    out.numbers = in.numbers(rows);
    out.bytes = in.take(out.bytes_size);
  }
  return out;
}

struct SectionHead {
  uint32_t rows = 0, read = 0, skipped = 0, dropped = 0, unmarked = 0;
  int64_t watermark = 0;
  Numbers watermark_before, offsets;
};

SectionHead take_head(Cursor& in) {
  SectionHead out;
  in.value<uint32_t>();  // the size
  out.rows = in.value<uint32_t>();
  out.read = in.value<uint32_t>();
  out.skipped = in.value<uint32_t>();
  out.dropped = in.value<uint32_t>();
  out.watermark = in.value<int64_t>();
  out.unmarked = in.value<uint32_t>();
  if (out.rows > kBatchRows || out.unmarked > out.rows) return in.take(SIZE_MAX), SectionHead{};
  out.watermark_before = in.numbers(out.rows - out.unmarked);
  out.offsets = in.numbers(out.rows);
  return out;
}

bool is_sound(const ColumnView& c, Type type, size_t rows) {
  if (form_of(type) == Form::numbers) return all_in(c.numbers, range_of(type));
  if (form_of(type) != Form::bytes) return true;
  if (!all_in(c.numbers, {0, static_cast<int64_t>(c.bytes_size)}) || sum(c.numbers) != c.bytes_size) return false;
  if (!type.is_decimal() && !type.is_fine_timestamp()) return true;
  std::vector<int64_t> sizes(rows);
  expand(c.numbers, sizes.data());
  for (size_t i = 0; i < rows; ++i)
    if (sizes[i] != (c.null(i) ? 0 : static_cast<int64_t>(kDecimalBytes))) return false;
  return true;
}

bool is_sound(ConstBytes section, const ScanPlan& plan, ScannedRange range) {
  Cursor in(section);
  const SectionHead head = take_head(in);
  const Range safe = range_of(kTimestamp3);
  if (in.failed() || !all_in(head.watermark_before, safe) || head.read < head.rows) return false;
  if (head.watermark != kNoWatermark && (head.watermark < safe.least || head.watermark > safe.most)) return false;
  std::vector<int64_t> offsets(head.rows);
  expand(head.offsets, offsets.data());
  for (size_t i = 0; i < offsets.size(); ++i) {
    const auto row = static_cast<int64_t>(i);
    if (offsets[i] < range.from - row || offsets[i] >= range.end - row) return false;
  }
  for (Type t : plan.types) {
    const ColumnView column = take_column(in, t, head.rows);
    if (in.failed() || !is_sound(column, t, head.rows)) return false;
  }
  return in.at_end();
}

}  // namespace

// --- writing

ScannedRowsWriter::ScannedRowsWriter(const ScanPlan& plan)
    : plan_(plan), out_(kScannedHeaderBytes), watermark_(kNoWatermark), columns_(plan.types.size()) {
  for (size_t c = 0; c < columns_.size(); ++c) columns_[c].type = plan.types[c];
}

void ScannedRowsWriter::add(const DecodedRows& rows, Selection passing) {
  if (offsets_.size() + passing.count > kBatchRows) end_section();
  read_ += static_cast<uint32_t>(rows.readable.count);
  skipped_ += static_cast<uint32_t>(rows.skipped);
  dropped_ += static_cast<uint32_t>(rows.dropped);
  const Vector* marks = rows.watermark;
  int64_t w = watermark_;
  size_t at = offsets_.size(), next = 0;
  watermark_before_.resize(at + passing.count);
  offsets_.resize(at + passing.count);
  const bool all = passing.count == rows.readable.count;
  rows.readable.each([&](size_t i) {
    if (all || (next < passing.count && passing.rows[next] == i)) {
      watermark_before_[at] = w;
      offsets_[at] = rows.offsets[i] - static_cast<int64_t>(at);
      ++at, ++next;
    }
    if (marks && !marks->null[i]) w = std::max(w, marks->ints[i]);
  });
  watermark_ = w;
  for (size_t c = 0; c < columns_.size(); ++c)
    add(columns_[c], *rows.reader.columns()[static_cast<size_t>(plan_.columns[c])], passing);
}

void ScannedRowsWriter::add(Column& to, const Vector& from, Selection rows) {
  const size_t first = to.null.size();
  to.null.resize(first + rows.count);
  uint8_t some_null = 0;
  size_t at = first;
  rows.each([&](size_t i) { some_null |= to.null[at++] = from.null[i]; });
  to.some_null = to.some_null || some_null;
  switch (form_of(to.type)) {
    case Form::nothing:
      return;
    case Form::reals:
      to.reals.resize(first + rows.count);
      at = first;
      return rows.each([&](size_t i) { to.reals[at++] = from.null[i] ? 0 : from.reals[i]; });
    case Form::numbers: {
      // In place of NULL stands a number that needs no more room.
      int64_t last = first > 0 ? to.numbers.back() : 0;
      to.numbers.resize(first + rows.count);
      at = first;
      if (!some_null) return rows.each([&](size_t i) { to.numbers[at++] = from.ints[i]; });
      return rows.each([&](size_t i) { to.numbers[at++] = last = from.null[i] ? last : from.ints[i]; });
    }
    case Form::bytes: {
      to.numbers.resize(first + rows.count);
      at = first;
      const size_t used = to.text.size();
      size_t bytes = used;
      rows.each([&](size_t i) {
        const size_t size = from.null[i] ? 0 : from.strings[i].size();
        to.numbers[at++] = static_cast<int64_t>(size);
        bytes += size;
      });
      to.text.resize(bytes);
      uint8_t* end = to.text.data() + used;
      return rows.each([&](size_t i) {
        if (from.null[i] || from.strings[i].empty()) return;
        std::memcpy(end, from.strings[i].data(), from.strings[i].size());
        end += from.strings[i].size();
      });
    }
  }
}

void ScannedRowsWriter::write(Column& column) {
  put(out_, static_cast<uint8_t>(column.some_null));
  if (column.some_null) {
    const size_t at = out_.size();
    out_.resize(at + (column.null.size() + 7) / 8);
    for (size_t i = 0; i < column.null.size(); ++i)
      if (column.null[i]) out_[at + i / 8] = static_cast<uint8_t>(out_[at + i / 8] | 1 << (i % 8));
  }
  const Form form = form_of(column.type);
  if (form == Form::bytes) put(out_, static_cast<uint32_t>(column.text.size()));
  if (form == Form::bytes || form == Form::numbers) put_numbers(out_, column.numbers);
  out_.insert(out_.end(), column.text.begin(), column.text.end());
  const auto* reals = reinterpret_cast<const uint8_t*>(column.reals.data());
  out_.insert(out_.end(), reals, reals + column.reals.size() * sizeof(double));
  column.numbers.clear(), column.reals.clear(), column.text.clear(), column.null.clear();
  column.some_null = false;
}

void ScannedRowsWriter::end_section() {
  const size_t begin = out_.size();
  put(out_, uint32_t{0});
  put(out_, static_cast<uint32_t>(offsets_.size()));
  put(out_, std::exchange(read_, 0));
  put(out_, std::exchange(skipped_, 0));
  put(out_, std::exchange(dropped_, 0));
  put(out_, watermark_);
  const auto marked = std::find_if(watermark_before_.begin(), watermark_before_.end(),
                                   [](int64_t w) { return w != kNoWatermark; });
  const auto unmarked = static_cast<size_t>(marked - watermark_before_.begin());
  put(out_, static_cast<uint32_t>(unmarked));
  put_numbers(out_, watermark_before_, unmarked);
  put_numbers(out_, offsets_);
  for (Column& c : columns_) write(c);
  watermark_before_.clear();
  offsets_.clear();
  store_le(out_.data() + begin, static_cast<uint32_t>(out_.size() - begin));
  ++sections_;
}

Buffer ScannedRowsWriter::finish(const ScannedRange& range) {
  if (sections_ == 0 || read_ > 0 || skipped_ > 0) end_section();
  Buffer message = seal_scanned(out_, ScannedForm::rows, std::exchange(sections_, 0), range);
  out_.resize(kScannedHeaderBytes);
  watermark_ = kNoWatermark;
  return message;
}

Buffer seal_scanned(std::vector<uint8_t>& message, ScannedForm form, uint32_t sections, const ScannedRange& range) {
  store_le(message.data(), static_cast<uint32_t>(form));
  store_le(message.data() + 4, sections);
  store_le(message.data() + 8, range.from);
  store_le(message.data() + 16, range.end);
  store_le(message.data() + 24, range.newest);
  put(message, crc32c(message));
  return Buffer::copy_of(message);
}

// --- reading

Status check_scanned_rows(ConstBytes message, const ScanPlan& plan, Offset from) {
  const Error bad(ErrorCode::malformed, "scanned rows", "they do not fit the job's plan");
  if (message.size() < kScannedHeaderBytes + kCrcBytes) return bad;
  const ScannedForm form = scanned_form(message);
  if (form != ScannedForm::rows && (form != ScannedForm::groups || plan.to_windows.empty())) return bad;
  const ConstBytes body = message.first(message.size() - kCrcBytes);
  if (crc32c(body) != load_le<uint32_t>(body.data() + body.size()))
    return Error(ErrorCode::corrupt_message, "scanned rows", "the CRC does not match");
  const ScannedRange range = scanned_range(message);
  if (range.from != from || range.end <= from) return bad;
  ConstBytes left = body.subspan(kScannedHeaderBytes);
  uint32_t sections = load_le<uint32_t>(message.data() + 4);
  if (sections == 0) return bad;
  for (; sections > 0; --sections) {
    const size_t size = left.size() < kSectionSizeBytes ? 0 : load_le<uint32_t>(left.data());
    if (size < kSectionSizeBytes || size > left.size()) return bad;
    if (form == ScannedForm::rows && !is_sound(left.first(size), plan, range)) return bad;
    left = left.subspan(size);
  }
  return left.empty() ? Status() : bad;
}

ScannedRange scanned_range(ConstBytes message) {
  return {load_le<Offset>(message.data() + 8), load_le<Offset>(message.data() + 16),
          load_le<WallMillis>(message.data() + 24)};
}

ScannedForm scanned_form(ConstBytes message) { return static_cast<ScannedForm>(load_le<uint32_t>(message.data())); }

std::vector<ConstBytes> scanned_sections(ConstBytes message) {
  std::vector<ConstBytes> out(load_le<uint32_t>(message.data() + 4));
  size_t at = kScannedHeaderBytes;
  for (ConstBytes& section : out) {
    section = message.subspan(at, load_le<uint32_t>(message.data() + at));
    at += section.size();
  }
  return out;
}

ScannedBatch::ScannedBatch(const ScanPlan& plan)
    : plan_(plan),
      values_(plan.types.size()),
      columns_(plan.table_columns),
      offsets_(kBatchRows),
      watermark_before_(kBatchRows),
      sizes_(kBatchRows) {
  for (size_t c = 0; c < values_.size(); ++c) {
    values_[c].reset(plan.types[c]);
    columns_[static_cast<size_t>(plan.columns[c])] = &values_[c];
  }
}

void ScannedBatch::read(ConstBytes section) {
  Cursor in(section);
  const SectionHead head = take_head(in);
  size_ = head.rows;
  read_ = head.read;
  skipped_ = head.skipped;
  dropped_ = head.dropped;
  watermark_ = head.watermark;
  std::fill_n(watermark_before_.begin(), head.unmarked, kNoWatermark);
  expand(head.watermark_before, watermark_before_.data() + head.unmarked);
  expand(head.offsets, offsets_.data());
  for (size_t i = 0; i < size_; ++i) offsets_[i] += static_cast<Offset>(i);
  for (size_t c = 0; c < values_.size(); ++c) {
    Vector& to = values_[c];
    const ColumnView from = take_column(in, plan_.types[c], size_);
    for (size_t i = 0; i < size_; ++i) to.null[i] = from.nulls ? from.null(i) : 0;
    switch (form_of(to.type)) {
      case Form::nothing:
        break;
      case Form::reals:
        if (size_ > 0) std::memcpy(to.reals.data(), from.bytes, from.bytes_size);
        break;
      case Form::numbers:
        expand(from.numbers, to.ints.data());
        break;
      case Form::bytes: {
        expand(from.numbers, sizes_.data());
        const char* at = reinterpret_cast<const char*>(from.bytes);
        for (size_t i = 0; i < size_; ++i) {
          const auto bytes = static_cast<size_t>(sizes_[i]);
          to.strings[i] = {at, bytes};
          at += bytes;
        }
        break;
      }
    }
  }
  CHECK(in.at_end(), "a section that was checked on arrival", section.size());
}

}  // namespace weir::processor
