#include "processor/sinks/files/file_text.h"

#include <algorithm>

#include <fmt/format.h>
#include <xxhash.h>

namespace weir::processor {
namespace {

constexpr uint64_t kHashedBlockBytes = 4 << 20;  // checkpoints depend on it
constexpr size_t kInflatedPieceBytes = 256 << 10;

}  // namespace

FileText::FileText(TableFiles& files, ListedFile& file)
    : files_(files),
      file_(file),
      content_([this](std::string& block) { return read_block(block); }, kInflatedPieceBytes) {}

Status FileText::read_block(std::string& block) {
  block.clear();
  if (position_ == file_.bytes) return {};
  TRY(files_.check_stop());  // gzip may take any number of blocks for one piece
  TRY_ASSIGN(block, files_.read(file_, position_, std::min(kHashedBlockBytes, file_.bytes - position_)));
  const uint64_t hash = XXH3_64bits(block.data(), block.size()), index = position_ / kHashedBlockBytes;
  if (index == file_.hashes.size()) file_.hashes.push_back(hash);
  if (file_.hashes[index] != hash) return file_has_changed(file_);
  position_ += block.size();
  return {};
}

Status FileText::recognize(std::string_view start) {
  using namespace std::string_view_literals;
  constexpr std::pair<std::string_view, const char*> kOthers[] = {{"PAR1\x15", "Parquet"},
                                                                  {"Obj\x01", "Avro"},
                                                                  {"PK\x03\x04", "a ZIP archive or a spreadsheet"},
                                                                  {"\xD0\xCF\x11\xE0", "a spreadsheet"},
                                                                  {"\x28\xB5\x2F\xFD", "compressed with zstd"},
                                                                  {"\3757zXZ", "compressed with xz"},
                                                                  {"BZh91AY", "compressed with bzip2"},
                                                                  {"\x04\x22\x4D\x18", "compressed with LZ4"}};
  const bool is_wide = is_utf16(marked_encoding(start));
  const char* other = nullptr;
  if (!is_wide && start.substr(0, kMarkBytes).contains('\0')) other = "UTF-32, or UTF-16 without a byte order mark";
  if (start.size() > 512 && start.substr(256, 6) == "\0ustar"sv) other = "a tar archive";
  for (const auto& [magic, what] : kOthers)
    if (start.starts_with(magic)) other = what;
  if (other)
    return Error(ErrorCode::invalid_config, "file",
                 fmt::format("{} is {}; save it as CSV or JSON in UTF-8, plain or with gzip", file_.path, other));
  if (is_wide) utf16_.emplace(SIZE_MAX);
  return {};
}

Result<bool> FileText::read(std::string& out) {
  TRY(files_.check_stop());
  const bool is_first = position_ == 0;
  std::string piece;
  Status read = content_.read(piece);
  if (read && piece.empty()) read = content_.finish(piece);
  if (!read && content_.is_spoiled())
    return Error(ErrorCode::invalid_config, "file",
                 file_.path + " is damaged or cut short; check it with `gzip -t`, and copy it again");
  if (!read) return read.error();
  if (is_first) TRY(recognize(piece));
  // UTF-8 is not cut into lines, because that would change the line breaks within a value.
  Lines lines;
  if (utf16_ && piece.empty()) {
    utf16_->finish(lines);
  } else if (utf16_) {
    utf16_->feed(piece, lines);
    utf16_->give_half_line(lines);
  }
  out += utf16_ ? lines.text : piece;
  return !piece.empty();
}

}  // namespace weir::processor
