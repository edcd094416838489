#include "processor/formats/rows/part_row.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text/hex.h"
#include "base/text/url_text.h"
#include "base/text/utf8.h"
#include "processor/expr/text.h"
#include "processor/formats/json/json_values.h"
#include "processor/table/file_options.h"

namespace weir::processor {
namespace {

constexpr size_t kFolderNameBytesMax = 255;
constexpr size_t kPartitionPathBytesMax = 600;  // a key of S3 has 1,024, with the prefix and the file's name
constexpr size_t kNumberTextBytesMax = 48;      // also of a time, escaped

constexpr auto kPlainInPartition = [] {
  std::array<bool, 256> plain{};
  for (size_t c = ' '; c < 0x7F; ++c) plain[c] = true;
  for (const char c : std::string_view("\"#%'*/:=?[\\]^{}")) plain[static_cast<uint8_t>(c)] = false;
  return plain;
}();

class PartRowWriter final : public RowEncoder {
 public:
  PartRowWriter(const Table& table, std::unique_ptr<RowEncoder> body)
      : body_(std::move(body)), body_may_refuse_(body_->may_refuse()) {
    escape_partition_name(default_name_, file_options(table).value().default_partition);
    for (const RecordField& field : table.partition_fields()) {
      Level& level = levels_.emplace_back(Level{field.name, "", static_cast<size_t>(field.number)});
      escape_partition_name(level.start, field.name);
      level.start += '=';
    }
  }

  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override {
    for (const Level& level : levels_) {
      append_name(out, level, *values[level.column], row);
      out += '/';
    }
    out += '\0';
    body_->append(out, values, row);
  }

  bool may_refuse() const override { return body_may_refuse_ || !levels_.empty(); }
  std::string refusal(const std::vector<const Vector*>& values, size_t row) const override {
    if (!is_surely_short(values, row)) {
      std::string path;
      for (const Level& level : levels_) {
        const size_t before = path.size();
        append_name(path, level, *values[level.column], row);
        if (path.size() - before > kFolderNameBytesMax || (path += '/').size() > kPartitionPathBytesMax)
          return fmt::format(
              "the value of `{}` is too long for a partition: a folder's name has up to {} bytes, and all together {}; "
              "shorten it in the query",
              level.name, kFolderNameBytesMax, kPartitionPathBytesMax);
      }
    }
    return body_may_refuse_ ? body_->refusal(values, row) : std::string();
  }

 private:
  struct Level {
    std::string name, start;
    size_t column;
  };

  void append_name(std::string& out, const Level& level, const Vector& v, size_t row) const {
    out += level.start;
    if (v.null[row] || (v.type.is_text() && v.strings[row].empty())) {
      out += default_name_;
    } else if (v.type.is_text()) {
      escape_partition_name(out, v.strings[row]);
    } else if (v.type.is_integer()) {
      append_int(out, v.ints[row]);
    } else {
      std::string text;
      append_json_value(text, v, row, {' ', true});
      std::erase(text, '"');
      escape_partition_name(out, text);
    }
  }

  bool is_surely_short(const std::vector<const Vector*>& values, size_t row) const {
    size_t bytes = 0;
    for (const Level& level : levels_) {
      const Vector& v = *values[level.column];
      const size_t value = v.type.is_text() && !v.null[row] ? 3 * v.strings[row].size() : kNumberTextBytesMax;
      bytes += level.start.size() + std::max(value, default_name_.size());
    }
    return bytes <= kFolderNameBytesMax;
  }

  const std::unique_ptr<RowEncoder> body_;
  const bool body_may_refuse_;
  std::string default_name_;
  std::vector<Level> levels_;
};

}  // namespace

std::unique_ptr<RowEncoder> make_part_row_writer(const Table& table, std::unique_ptr<RowEncoder> body) {
  return std::make_unique<PartRowWriter>(table, std::move(body));
}

void escape_partition_name(std::string& out, std::string_view text) {
  size_t copied = 0;
  for (size_t at = 0; at < text.size();) {
    const auto byte = static_cast<uint8_t>(text[at]);
    if (const size_t plain = byte < 0x80 ? size_t{kPlainInPartition[byte]} : utf8_length(text.substr(at))) {
      at += plain;
      continue;
    }
    append_hex(out.append(text.substr(copied, at - copied)) += '%', byte, kUpperHex);
    copied = ++at;
  }
  out += text.substr(copied);
}

std::vector<std::string> partition_values(std::string_view path) {
  std::vector<std::string> values;
  for (size_t end = 0; (end = path.find('/')) != path.npos; path.remove_prefix(end + 1)) {
    const std::string_view name = path.substr(0, end);
    values.push_back(path_decode(name.substr(name.find('=') + 1)));
  }
  return values;
}

}  // namespace weir::processor
