#include "processor/formats/parquet/parquet_column.h"

#include <lz4.h>
#include <snappy.h>

#include <bit>

#include "base/wire/compress.h"
#include "processor/formats/parquet/packed_runs.h"

namespace weir::processor {
namespace {

/// Unlike Kafka, Parquet has no frames around snappy and lz4.
Buffer compress_page(const ParquetOptions& options, std::string_view page) {
  using Codec = ParquetOptions::Codec;
  if (options.codec == Codec::none) return Buffer::copy_of(as_bytes(page));
  if (options.codec == Codec::gzip) return *wire::compress(wire::Compression::gzip, as_bytes(page));
  if (options.codec == Codec::zstd)
    return *wire::compress(wire::Compression::zstd, as_bytes(page), static_cast<int>(options.zstd_level));
  size_t size = snappy::MaxCompressedLength(page.size());  // lz4 needs less
  Buffer out = Buffer::allocate(size);
  char* to = reinterpret_cast<char*>(out.data());
  if (options.codec == Codec::snappy)
    snappy::RawCompress(page.data(), page.size(), to, &size);
  else
    size = static_cast<size_t>(
        LZ4_compress_default(page.data(), to, static_cast<int>(page.size()), static_cast<int>(size)));
  return out.slice(0, size);
}

}  // namespace

ParquetColumn::ParquetColumn(const ParquetLeaf& leaf, const ParquetOptions& options)
    : leaf_(leaf),
      options_(options),
      values_(leaf.width),
      page_rows_max_(options.page_rows),
      uses_dictionary_(options.dictionaries && leaf.physical != ParquetLeaf::Physical::boolean),
      dictionary_(leaf.width),
      bounds_(leaf, options.bound_bytes) {}

void ParquetColumn::add_null(uint8_t definition, uint8_t repetition) {
  begin_entry(repetition);
  definitions_.resize(page_entries_ - 1, leaf_.definition_max);
  definitions_.push_back(definition);
  ++nulls_;
}

/// Takes the levels. Those that are missing at the end are `level_max`.
void ParquetColumn::append_levels(std::string& out, std::vector<uint8_t>& levels, uint8_t level_max) const {
  if (level_max == 0) return;
  const size_t start = out.size(), bits = std::bit_width(level_max);
  out.append(4, '\0');
  if (levels.empty()) {
    append_repeated(out, level_max, page_entries_, bits);
  } else {
    levels.resize(page_entries_, level_max);
    append_packed_runs<uint8_t>(out, levels, bits);
    levels.clear();
  }
  store_le(reinterpret_cast<uint8_t*>(&out[start]), static_cast<uint32_t>(out.size() - start - 4));
}

/// The values as their numbers in the dictionary; empty if PLAIN is better.
std::string ParquetColumn::numbered_values(bool is_last) {
  const std::vector<uint32_t> numbers = dictionary_.number(values_, page_entries_);
  const size_t bits = std::bit_width(std::max<size_t>(dictionary_.size(), 2) - 1);
  std::string out(1, static_cast<char>(bits));
  append_packed_runs<uint32_t>(out, numbers, bits);
  const size_t plain = values_.bytes().size(), distinct = dictionary_.values().bytes().size();
  if (!pages_.empty() || distinct + (is_last ? out.size() : plain / 8) <= plain) return out;
  dictionary_ = ValueDictionary(leaf_.width);
  return {};
}

void ParquetColumn::end_page(bool is_last) {
  const std::string numbers = uses_dictionary_ ? numbered_values(is_last) : "";
  const bool is_numbered = !numbers.empty();
  if (uses_dictionary_ && !is_numbered && !is_last && page_rows_ == options_.page_rows) {
    page_rows_max_ = 16 * options_.page_rows;
    return;
  }
  uses_dictionary_ = is_numbered;
  numbered_pages_ += is_numbered;
  page_rows_max_ = options_.page_rows;
  std::string body;
  append_levels(body, repetitions_, leaf_.repetition_max);
  append_levels(body, definitions_, leaf_.definition_max);
  if (!is_numbered) bounds_.add(values_);
  if (leaf_.physical == ParquetLeaf::Physical::boolean)
    append_bit_packed(body, as_bytes(values_.bytes()), 1);
  else
    body += is_numbered ? std::string_view(numbers) : values_.bytes();
  // DataPageHeader: the encodings are those of the values and of the two kinds of levels.
  pages_.push_back(make_page(
      kDataPage,
      ThriftStruct().i32(1, page_entries_).i32(2, is_numbered ? kNumbered : kPlain).i32(3, kRuns).i32(4, kRuns), body));
  entries_ += page_entries_;
  values_.clear();
  if (is_last || page_rows_ > options_.page_rows) values_ = PlainValues(leaf_.width);
  page_rows_ = page_entries_ = 0;
  if (is_numbered && (is_last || dictionary_.values().bytes().size() >= options_.dictionary_bytes)) end_dictionary();
}

void ParquetColumn::end_dictionary() {
  bounds_.add(dictionary_.values());
  dictionary_page_ = make_page(kDictionaryPage, ThriftStruct().i32(1, dictionary_.size()).i32(2, kPlain),
                               dictionary_.values().bytes());
  dictionary_ = ValueDictionary(leaf_.width);
  uses_dictionary_ = false;
}

std::string ParquetColumn::make_page(uint64_t type, const ThriftStruct& details, std::string_view body) {
  const Buffer stored = compress_page(options_, body);
  // PageHeader
  std::string page = ThriftStruct()
                         .i32(1, type)
                         .i32(2, body.size())
                         .i32(3, stored.size())
                         .nested(type == kDataPage ? 5 : 7, details)
                         .bytes();
  encoded_bytes_ += page.size() + body.size();
  page += as_string(stored);
  stored_bytes_ += page.size();
  return page;
}

ThriftStruct ParquetColumn::finish(std::string& out, size_t position) {
  using Kind = ThriftStruct::Kind;
  end_page(true);
  out += dictionary_page_;
  const size_t plain_pages = pages_.size() - numbered_pages_;
  for (const std::string& page : std::exchange(pages_, {})) out += page;

  const bool has_dictionary = numbered_pages_ > 0;
  ThriftStruct column;  // ColumnMetaData
  column.i32(1, leaf_.physical).list(2, Kind::i32, has_dictionary ? 3 : 2).item(kPlain).item(kRuns);
  if (has_dictionary) column.item(kNumbered);
  column.list(3, Kind::binary, leaf_.path.size());
  for (const std::string& name : leaf_.path) column.item(name);
  column.i32(4, options_.codec).i64(5, entries_).i64(6, encoded_bytes_).i64(7, stored_bytes_);
  column.i64(9, position + dictionary_page_.size());
  if (has_dictionary) column.i64(11, position);
  column.nested(12, bounds_.statistics(nulls_));
  // PageEncodingStats let a reader skip the row group if its dictionary lacks a value. Spark would miss -0 in `x = 0`.
  if (plain_pages == 0 && !leaf_.is_float()) {
    column.list(13, Kind::structure, 2).raw(ThriftStruct().i32(1, kDictionaryPage).i32(2, kPlain).i32(3, 1).bytes());
    column.raw(ThriftStruct().i32(1, kDataPage).i32(2, kNumbered).i32(3, numbered_pages_).bytes());
  }
  return ThriftStruct().i64(2, 0).nested(3, column);
}

size_t ParquetColumn::memory_bytes() const {
  return sizeof *this + values_.memory_bytes() + repetitions_.capacity() + definitions_.capacity() +
         dictionary_.memory_bytes() + bounds_.memory_bytes() + pages_.capacity() * sizeof(std::string) + stored_bytes_;
}

}  // namespace weir::processor
