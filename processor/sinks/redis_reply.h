#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir::processor {

struct RedisReply {
  enum class Kind : uint8_t { text, error, nil, array };

  Kind kind = Kind::text;
  std::string text{};  // a status, a string, an error or the digits of a number
  std::vector<RedisReply> elements{};
};

/// Reads the replies of Redis (RESP 2) within limits. The reader of hiredis has none on size, and allocates whatever
/// count a reply claims.
class RedisReplyReader {
 public:
  static constexpr size_t kBytesMax = 16 << 20, kValuesMax = 1'000'000;  // These limit one reply.
  static constexpr int kDepthMax = 8;

  /// Appends at least one byte, or fails.
  using Read = std::function<Status(std::string&)>;
  explicit RedisReplyReader(Read read) : read_(std::move(read)) {}

  /// Errors: those of `read`; invalid_config for another protocol or beyond a limit. After one, the stream is unusable.
  Result<RedisReply> next();

 private:
  Result<RedisReply> value(int depth);
  /// Without its CR and LF.
  Result<std::string> line();
  /// Reads until `bytes` follow `at_`.
  Status await(size_t bytes);

  const Read read_;
  std::string received_;
  size_t start_ = 0, at_ = 0;  // The current reply begins at `start_`, and its next byte is at `at_`.
  size_t values_left_ = 0;
};

}  // namespace weir::processor
