#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/util/result.h"

struct z_stream_s;

namespace weir {

/// A stream of bytes, decompressed if it begins as gzip does. It may have several members, and may still be growing.
class Unzipped {
 public:
  /// Replaces its argument with the next bytes, or with nothing if there are none now.
  using Source = std::function<Status(std::string&)>;

  /// Decompressed pieces have at most `piece_bytes`.
  Unzipped(Source source, size_t piece_bytes);
  Unzipped(const Unzipped&) = delete;
  Unzipped& operator=(const Unzipped&) = delete;
  ~Unzipped();

  /// Works like the source. Errors: those of the source; invalid_argument for damaged gzip.
  Status read(std::string& out);
  /// Call this when the source has ended; it gives what was held back. Errors: invalid_argument if gzip is cut off.
  Status finish(std::string& out);
  bool is_gzip() const { return gzip_ != nullptr; }
  bool is_inside_member() const { return in_member_; }
  /// Whether an error came from the gzip data, and not from the source.
  bool is_spoiled() const { return is_spoiled_; }

 private:
  Status recognize();
  Status decompress(std::string& out);

  const Source source_;
  const size_t piece_bytes_;
  std::unique_ptr<z_stream_s> gzip_;
  std::string input_;
  size_t used_ = 0;  // the bytes of `input_` that are decompressed
  bool recognized_ = false, in_member_ = false, is_spoiled_ = false;
};

}  // namespace weir
