#include "base/service/request_body.h"

#include <zlib.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/wire/compress.h"

namespace weir::service {
namespace {

/// HTTP's "deflate" is zlib's format (RFC 9110 §8.4.1.2). Errors: those of wire::decompress().
Result<Buffer> inflate_body(ConstBytes in, size_t most) {
  for (size_t room = std::min(most, 8 * in.size() + 64);; room = std::min(most, 4 * room)) {
    Buffer out = Buffer::allocate(room);
    uLongf size = room;
    const int code = ::uncompress(out.data(), &size, in.data(), in.size());
    if (code == Z_OK) return out.slice(0, size);
    if (code != Z_BUF_ERROR) return ErrorCode::malformed;
    if (room == most) return ErrorCode::limit_reached;
  }
}

Result<Buffer> decompress_body(const std::string& encoding, ConstBytes body, size_t most) {
  const auto codec = wire::parse_compression(encoding);
  if (encoding != "deflate" && (!codec || *codec == wire::Compression::none)) {
    return Error(ErrorCode::unsupported_compression_type, "body",
                 "Content-Encoding must be snappy, gzip, deflate or zstd");
  }
  auto plain = codec ? wire::decompress(*codec, body, most) : inflate_body(body, most);
  if (plain) return plain;
  if (plain.code() != ErrorCode::limit_reached)
    return Error(ErrorCode::malformed, "body", "the body is not valid " + encoding);
  return Error::complete(ErrorCode::message_too_large, "body",
                         fmt::format("the body has more than {} bytes after decompression; send less at a time", most));
}

}  // namespace

Result<PlainBody> plain_body(const Request& request, size_t most, std::string_view assumed) {
  const std::string encoding = ascii_lower(request.content_encoding.empty() ? assumed : request.content_encoding);
  // Some senders do not compress an empty request.
  if (encoding.empty() || encoding == "identity" || request.body.empty()) return PlainBody{request.body};
  auto plain = decompress_body(encoding, as_bytes(request.body), most);
  if (plain.code() == ErrorCode::malformed && request.content_encoding.empty()) return PlainBody{request.body};
  if (!plain) return plain.error();
  return PlainBody{as_string(plain->bytes()), std::move(*plain)};
}

}  // namespace weir::service
