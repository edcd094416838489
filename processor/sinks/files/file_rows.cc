#include "processor/sinks/files/file_rows.h"

#include <re2/re2.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/json_text.h"
#include "base/text/url_text.h"
#include "processor/expr/text.h"

namespace weir::processor {
namespace {

std::string file_metadata_json(const ListedFile& file, const std::string& key) {
  if (key == "path") return json_text(file.plain_path());
  if (key == "name") return json_text(file.path.substr(file.path.rfind('/') + 1));
  if (key == "size") return std::to_string(file.bytes);
  Vector time(kTimestampLtz3, 1);
  time.ints[0] = file.modified;
  std::string out;
  append_json_value(out, time, 0, {});
  return out;
}

Result<std::string> partition_value_json(const Table& table, const ListedFile& file, const TableColumn& column) {
  std::optional<std::string> value;
  for (const std::filesystem::path& folder : std::filesystem::path(file.plain_path()).parent_path())
    if (const std::string name = path_decode(folder.native()); name.starts_with(column.name + "="))
      value = name.substr(column.name.size() + 1);
  if (!value)
    return Error(ErrorCode::invalid_config, "file",
                 fmt::format("{} is in no folder `{}=…`, which PARTITIONED BY demands; move the file, or leave it out "
                             "with 'source.path.regex-pattern'",
                             file.path, column.name));
  if (value == "__DEFAULT_PARTITION__" || value == "__HIVE_DEFAULT_PARTITION__" ||
      value == table.outside->option("partition.default-name"))
    return std::string("null");
  if (column.type.is_any_timestamp()) {
    std::ranges::replace(*value, 'T', ' ');
    if (std::ranges::count(*value, ':') == 1) *value += ":00";
    if (column.type.in_millis().kind == kTimestampLtz3.kind && !value->ends_with('Z')) *value += 'Z';
  }
  return json_text(*value);
}

/// Whether the files have one column, a STRING. Each of their lines is then a value, even an empty one.
bool has_only_text(const Table& table) {
  const std::vector<RecordField> fields = table.value_fields();
  return fields.size() == 1 && fields[0].column->type.is_text();
}

}  // namespace

Status FileRows::list() {
  TRY_ASSIGN(files, store_.list());
  std::erase_if(files, [](const ListedFile& file) { return file.bytes == 0; });
  return {};
}

Error FileRows::at_line(const std::string& why) const {
  return {ErrorCode::invalid_config, "file", fmt::format("{}, line {}: {}", files[file_].path, records_->line(), why)};
}

Status FileRows::open_file() {
  ListedFile& file = files[file_];
  keyed_.clear();
  for (const RecordField& f : table_.key_fields()) {
    TRY_ASSIGN(const std::string value, f.column->metadata == Metadata::none
                                            ? partition_value_json(table_, file, *f.column)
                                            : file_metadata_json(file, f.column->event_key));
    keyed_ += (keyed_.empty() ? "{" : ",") + json_text(f.name) + ":" + value;
  }
  if (!keyed_.empty()) keyed_ += "}\n";
  key_bytes_ = keyed_.size();
  static const RE2 kOwnPart("(^|/)part-[0-9a-f]{12}-[0-9a-f]{12}-[^/]*$");  // a job has written it
  const std::string& header = table_.outside->option("csv.header");
  headers_ = {header.empty() ? !RE2::PartialMatch(file.path, kOwnPart) : !equals_ignore_case(header, "false")};
  text_.emplace(store_, file);
  records_.emplace(
      table_.format, [this](std::string& out) { return text_->read(out); }, fields_, rules);
  return {};
}

Result<bool> FileRows::is_row(std::string_view record) {
  const auto* csv = std::get_if<CsvFormat>(&table_.format);
  if (!csv || fields_ == 0) return true;
  if (csv->allow_comments && record.starts_with('#')) return false;
  if (fields_ > 1 && trim_blanks(record).empty() && record.find(csv->delimiter) == std::string_view::npos) return false;
  if (headers_.is_sheet && record.find_first_not_of(csv->delimiter) == std::string_view::npos) return false;
  if (!headers_.are_possible) return true;
  if (headers_.at_first_line && record == std::string("sep=") + csv->delimiter) return false;  // Excel's
  TRY_ASSIGN(const bool skipped, is_header(record, *csv));
  // A spreadsheet saves its empty rows as delimiters. In a part file, that is a row of NULLs.
  if (skipped && !has_only_text(table_))
    headers_.is_sheet = !std::filesystem::path(files[file_].path).filename().native().starts_with("part-");
  return !skipped;
}

Result<bool> FileRows::is_header(std::string_view record, const CsvFormat& csv) {
  using Kind = CsvLine::Kind;
  const bool is_first = std::exchange(headers_.at_first_line, false);
  const bool is_declared = is_first && csv.header;
  if (rules == CountingRules::v0_3 && !is_first) return false;
  if (!csv_lines_) csv_lines_.emplace(csv, table_.value_fields(), table_.columns.size(), std::vector<int>());
  csv_lines_->clear();
  const CsvLine line = csv_lines_->kind_of(record, headers_.at_top);
  if (rules == CountingRules::v0_3) return is_declared || (line.kind == Kind::header && !has_only_text(table_));
  if (line.kind == Kind::misfit || (line.kind == Kind::doubtful && !csv.header))
    return at_line(line.problem + ", or set 'csv.header' = 'false' if this is a row");
  const bool has_names = line.kind == Kind::header || line.kind == Kind::doubtful;
  if (has_names && headers_.has_title)
    return at_line(
        "this looks like the header; remove the lines above it, or set 'csv.header' = 'false' if it is a row");
  headers_.at_top = line.kind == Kind::title;
  headers_.has_title = headers_.at_top && !is_declared;
  if (is_declared && fields_ > 1) headers_.first_line = record;
  // Files that were concatenated repeat their header.
  return has_names || is_declared || (!record.empty() && record == headers_.first_line);
}

Result<std::optional<std::string_view>> FileRows::next() {
  while (file_ < files.size()) {
    TRY(store_.check_stop());
    if (!records_) TRY(open_file());
    const auto record = records_->next();
    if (record.code() == ErrorCode::message_too_large)
      return at_line("the record is longer than 16 MiB; check 'format', and save one row on each line");
    if (record.code() == ErrorCode::invalid_record)
      return at_line("too many records lack their closing quote or brace; check 'format' and its options for quotes");
    if (!record) return record;
    if (!*record) {
      if (records_->is_in_array() && !std::get<JsonFormat>(table_.format).ignore_parse_errors)
        return at_line("the array has no `]`; check whether the file is cut short");
      files[file_++].end = position_;
      records_.reset();
      continue;
    }
    TRY_ASSIGN(const bool counts, is_row(**record));
    if (!counts) continue;
    ++position_;
    if (key_bytes_ == 0) return record;
    return std::optional<std::string_view>(keyed_.erase(key_bytes_).append(**record));
  }
  return std::optional<std::string_view>();
}

Status FileRows::seek(Offset position) {
  records_.reset();
  file_ = static_cast<size_t>(std::ranges::upper_bound(files, position, {}, &ListedFile::end) - files.begin());
  position_ = file_ == 0 ? 0 : files[file_ - 1].end;
  while (position_ < position && file_ < files.size()) TRY(next());
  return {};
}

Result<bool> FileRows::decode(TableReader& reader, std::string_view record, size_t row) const {
  const TableReader::Outcome outcome = reader.decode(record, record.size(), row);
  if (outcome != TableReader::Outcome::failed) return outcome == TableReader::Outcome::decoded;
  if (reader.key_has_failed()) return at_line(reader.failure() + "; declare the column as STRING");
  return at_line(
      fmt::format("{}. Correct the file or the table; '{}.ignore-parse-errors' = 'true' would leave out broken "
                  "records, and make wrong values NULL",
                  reader.failure(), format_name(table_.format)));
}

}  // namespace weir::processor
