#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/result.h"

/// The bytes of a checkpoint: little-endian integers, LEB128 counts, counted strings. Layout: state/format.md.
namespace weir {

/// Takes the parts of a state that is too large for one piece of memory.
class PartSink {
 public:
  virtual ~PartSink() = default;
  /// The next part; the bytes are valid during the call.
  virtual void take(ConstBytes part) = 0;
};

/// Gives the parts back in the same order.
class PartSource {
 public:
  virtual ~PartSource() = default;
  /// Nothing after the last part, or when a part cannot be read.
  virtual std::optional<Buffer> next() = 0;
  virtual uint64_t bytes_left() const = 0;
};

class StateWriter {
 public:
  /// Without a `parts`, everything stays in bytes().
  explicit StateWriter(PartSink* parts = nullptr) : parts_(parts) {}

  void u8(uint8_t v) { out_.push_back(v); }
  void u64(uint64_t v);
  void i64(int64_t v) { u64(static_cast<uint64_t>(v)); }
  void count(uint64_t v);
  void string(std::string_view s);

  /// Ends the part if it is large enough. Only to be called between two items: a reader may forget a part once it reads
  /// the next one.
  void may_end_part() {
    if (out_.size() >= kPartBytes) end_part();
  }
  /// Ends the part where it does not depend on the size of what comes before, so that equal items give equal parts.
  void end_part();

  /// Those of the last part.
  const std::vector<uint8_t>& bytes() const { return out_; }
  /// The same, followed by their CRC-32C.
  Buffer sealed() const;
  void clear() { out_.clear(); }

 private:
  static constexpr size_t kPartBytes = 1 << 20;
  PartSink* parts_;
  std::vector<uint8_t> out_;
};

/// A bounds-checked reader: past the end all values are 0 and ok() is false.
class StateReader {
 public:
  /// Reads all of `parts`, if there are any, and then `last`.
  explicit StateReader(ConstBytes last, PartSource* parts = nullptr);
  /// Checks and strips the CRC of `sealed`. Errors: corrupt_message, truncated.
  static Result<StateReader> open(ConstBytes sealed, PartSource* parts = nullptr);

  uint8_t u8();
  uint64_t u64();
  int64_t i64() { return static_cast<int64_t>(u64()); }
  /// A count of items of at least `each_bytes` bytes each; fails if the remaining bytes cannot hold that many.
  uint64_t count(size_t each_bytes = 1);
  std::string_view string();
  bool ok() const { return ok_; }
  bool at_end() { return !more(); }
  void fail() { ok_ = false, p_ = end_, parts_ = nullptr; }

 private:
  /// Whether there is another byte, perhaps in the next part.
  bool more() { return p_ != end_ || (parts_ && open_next()); }
  bool open_next();

  const uint8_t* p_;
  const uint8_t* end_;
  bool ok_ = true;
  PartSource* parts_;  // null once the last bytes are reached
  ConstBytes last_;
  Buffer part_;
};

}  // namespace weir
