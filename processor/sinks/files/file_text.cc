#include "processor/sinks/files/file_text.h"

#include <algorithm>

#include <fmt/format.h>
#include <xxhash.h>

namespace weir::processor {
namespace {

constexpr uint64_t kHashedBlockBytes = 4 << 20;  // checkpoints depend on it
constexpr size_t kInflatedPieceBytes = 256 << 10;

}  // namespace

FileText::~FileText() {
  if (gzip_) inflateEnd(&*gzip_);
}

Result<std::string> FileText::next_block() {
  if (position_ == file_.bytes) return std::string();
  TRY(files_.check_stop());  // gzip may take any number of blocks for one piece
  TRY_ASSIGN(std::string block, files_.read(file_, position_, std::min(kHashedBlockBytes, file_.bytes - position_)));
  const uint64_t hash = XXH3_64bits(block.data(), block.size()), index = position_ / kHashedBlockBytes;
  if (index == file_.hashes.size()) file_.hashes.push_back(hash);
  if (file_.hashes[index] != hash) return file_has_changed(file_);
  position_ += block.size();
  return block;
}

Result<std::string> FileText::inflated() {
  std::string out(kInflatedPieceBytes, '\0');
  z_stream& z = *gzip_;
  z.next_out = reinterpret_cast<Bytef*>(out.data());
  z.avail_out = static_cast<uInt>(out.size());
  while (z.avail_out > 0) {
    if (z.avail_in == 0) {
      if (z.next_in) {
        TRY_ASSIGN(compressed_, next_block());
      }
      z.next_in = reinterpret_cast<Bytef*>(compressed_.data());
      z.avail_in = static_cast<uInt>(compressed_.size());
    }
    if (z.avail_in == 0 && !in_member_) break;
    const int outcome = inflate(&z, Z_NO_FLUSH);
    in_member_ = outcome == Z_OK;
    if (!in_member_ && (outcome != Z_STREAM_END || inflateReset(&z) != Z_OK))
      return Error(ErrorCode::invalid_config, "file",
                   file_.path + " is damaged or cut short; check it with `gzip -t`, and copy it again");
  }
  out.resize(out.size() - z.avail_out);
  return out;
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
                                                                  {"\x04\x22\x4D\x18", "compressed with LZ4"},
                                                                  {"\xFF\xFE\0\0"sv, "UTF-32"},
                                                                  {"\0\0\xFE\xFF"sv, "UTF-32"}};
  const char* other = start.size() > 512 && start.substr(256, 6) == "\0ustar"sv ? "a tar archive" : nullptr;
  for (const auto& [magic, what] : kOthers)
    if (start.starts_with(magic)) other = what;
  if (other)
    return Error(ErrorCode::invalid_config, "file",
                 fmt::format("{} is {}; save it as CSV or JSON in UTF-8, plain or with gzip", file_.path, other));
  const auto has_zeros = [&](size_t at) { return start.size() > 3 && start[at] == 0 && start[at + 2] == 0; };
  if (start.starts_with("\xFF\xFE") || start.starts_with("\xFE\xFF") || has_zeros(0) != has_zeros(1)) utf16_.emplace();
  return {};
}

Result<bool> FileText::read(std::string& out) {
  TRY(files_.check_stop());
  const bool is_first = position_ == 0;
  TRY_ASSIGN(std::string piece, gzip_ ? inflated() : next_block());
  if (is_first && piece.starts_with("\x1F\x8B")) {
    if (inflateInit2(&gzip_.emplace(), MAX_WBITS + 16) != Z_OK) throw std::bad_alloc();
    compressed_.swap(piece);
    TRY_ASSIGN(piece, inflated());
  }
  if (is_first) TRY(recognize(piece));
  // Not for UTF-8, because the decoder would also change the line breaks within a value.
  if (utf16_)
    piece.empty() ? utf16_->finish(out) : utf16_->feed(piece, out);
  else
    out += piece;
  return !piece.empty();
}

}  // namespace weir::processor
