#include "base/text/unzipped.h"

#include <zlib.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace weir {
namespace {

constexpr std::string_view kGzipMagic = "\x1F\x8B\x08";  // RFC 1952 §2.3.1

Error bad_gzip(std::string_view what) {
  return Error::complete(ErrorCode::invalid_argument, "gzip",
                         fmt::format("the gzip data is {}; check the file with `gzip -t`", what));
}

}  // namespace

Unzipped::Unzipped(Source source, size_t piece_bytes) : source_(std::move(source)), piece_bytes_(piece_bytes) {}

Unzipped::~Unzipped() {
  if (gzip_) ::inflateEnd(gzip_.get());
}

Status Unzipped::read(std::string& out) {
  out.clear();
  if (!recognized_) TRY(recognize());
  if (!recognized_) return {};
  if (!gzip_ && input_.empty()) return source_(out);
  if (!gzip_) return finish(out);
  for (;;) {
    TRY(decompress(out));
    if (!out.empty()) return {};
    if (used_ < input_.size()) continue;
    used_ = 0;
    TRY(source_(input_));
    if (input_.empty()) return {};
  }
}

Status Unzipped::finish(std::string& out) {
  out = gzip_ ? "" : std::exchange(input_, {});
  is_spoiled_ = in_member_;
  return is_spoiled_ ? bad_gzip("cut off") : Status();
}

Status Unzipped::recognize() {
  for (std::string more; input_.size() < kGzipMagic.size() && kGzipMagic.starts_with(input_); input_ += more) {
    TRY(source_(more));
    if (more.empty()) return {};
  }
  recognized_ = true;
  if (!input_.starts_with(kGzipMagic)) return {};
  gzip_ = std::make_unique<z_stream>();
  const int started = inflateInit2(gzip_.get(), 16 + MAX_WBITS);
  CHECK(started == Z_OK, "zlib cannot start");
  return {};
}

Status Unzipped::decompress(std::string& out) {
  // Zeros may pad the file after a member.
  if (!in_member_) used_ = std::min(input_.find_first_not_of('\0', used_), input_.size());
  if (!in_member_ && used_ == input_.size()) return {};
  out.resize(piece_bytes_);
  gzip_->next_in = reinterpret_cast<Bytef*>(input_.data() + used_);
  gzip_->avail_in = static_cast<uInt>(input_.size() - used_);
  gzip_->next_out = reinterpret_cast<Bytef*>(out.data());
  gzip_->avail_out = static_cast<uInt>(out.size());
  const int code = ::inflate(gzip_.get(), Z_NO_FLUSH);
  used_ = input_.size() - gzip_->avail_in;
  out.resize(out.size() - gzip_->avail_out);
  in_member_ = code != Z_STREAM_END;
  if (code == Z_STREAM_END) ::inflateReset(gzip_.get());
  is_spoiled_ = code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR;
  return is_spoiled_ ? bad_gzip("damaged") : Status();
}

}  // namespace weir
