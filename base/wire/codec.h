#pragma once
#include <bit>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/bytes.h"
#include "base/util/result.h"
#include "base/util/uuid.h"
#include "base/util/varint.h"
#include "base/wire/field.h"

namespace weir::wire {

/// Reads Kafka's primitive types from a peer's bytes. The first error sticks: later reads return zeros and empty
/// values, so callers check ok() in loops and status() at the end. Lengths are checked against the bytes left before
/// anything is allocated, and the bytes received bound the memory for arrays. Errors: truncated, malformed.
class Reader {
 public:
  /// Record data is read as slices of `source`, which must outlive the reader.
  explicit Reader(const Buffer& source);
  /// Record data is copied.
  explicit Reader(ConstBytes bytes);
  /// Decoded values take no more memory than this, however much was received.
  void limit_memory(size_t bytes) { memory_left_ = bytes < memory_left_ ? bytes : memory_left_; }

  template <class T>
  T fixed() {
    if (left() < sizeof(T)) return fail(ErrorCode::truncated, "fixed-size field"), T{};
    T v = load_be<T>(p_);
    p_ += sizeof(T);
    return v;
  }
  bool boolean() { return fixed<int8_t>() != 0; }
  double float64() { return std::bit_cast<double>(fixed<uint64_t>()); }
  uint32_t uvarint();
  int32_t varint() { return unzigzag32(uvarint()); }
  int64_t varlong();
  Uuid uuid();

  /// Length of a string, bytes or an array (their length prefixes differ); -1 for null. At most left().
  int32_t string_length(bool flexible);
  int32_t bytes_length(bool flexible);
  int32_t array_length(bool flexible);
  /// The next `n` bytes; the reader fails if n > left().
  ConstBytes raw(size_t n);
  BufferChain records(size_t n);
  void skip(size_t n) { (void)raw(n); }
  /// Skips a block of tagged fields, all of them unknown.
  void skip_tags();

  size_t left() const { return static_cast<size_t>(end_ - p_); }
  size_t position() const { return static_cast<size_t>(p_ - begin_); }
  bool ok() const { return code_ == ErrorCode::none; }
  Status status() const;
  void fail(ErrorCode code, const char* where);
  /// Charges `bytes` of memory for decoded values to the limit that follows from the input's size; fails and returns
  /// false when that is used up.
  bool charge(size_t bytes);
  /// Limits reads to the next `n` bytes until pop_limit(); returns the old end. Precondition: n <= left().
  const uint8_t* push_limit(size_t n);
  /// Continues after the limited part, no matter how much of it was read.
  void pop_limit(const uint8_t* old_end);

 private:
  int32_t checked_length(int64_t length, const char* where);

  const Buffer* source_ = nullptr;
  const uint8_t* begin_;
  const uint8_t* p_;
  const uint8_t* end_;
  size_t memory_left_;
  ErrorCode code_ = ErrorCode::none;
  const char* where_ = "";
  size_t failed_at_ = 0;
};

/// Writes Kafka's primitive types into blocks; record data is added as slices, and copied only if it is short.
class Writer {
 public:
  explicit Writer(size_t first_block = 512) : next_block_(first_block) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  template <class T>
  void fixed(T v) {
    store_be(room(sizeof(T)), v);
    used_ += sizeof(T);
  }
  void boolean(bool v) { fixed<int8_t>(v ? 1 : 0); }
  void float64(double v) { fixed(std::bit_cast<uint64_t>(v)); }
  void uvarint(uint32_t v) { used_ += put_uvarint(room(kVarint64Max), v); }
  void varint(int32_t v) { uvarint(zigzag32(v)); }
  void varlong(int64_t v) { used_ += put_uvarint(room(kVarint64Max), zigzag64(v)); }
  void uuid(const Uuid& v) { raw(ConstBytes(v.bytes.data(), v.bytes.size())); }
  void raw(ConstBytes bytes);
  /// Strings longer than 32767 bytes are cut where the version's length field has 16 bits.
  void string(std::string_view v, bool flexible);
  void null_string(bool flexible);
  void bytes_length(size_t n, bool flexible);
  void array_length(size_t n, bool flexible);
  /// Null bytes, records or array.
  void null_length(bool flexible);
  void splice(const BufferChain& slices);

  /// Bytes written so far.
  size_t size() const { return finished_size_ + used_ - slice_from_; }
  /// Returns what was written and empties the writer. Adjacent pieces of one block form one slice.
  BufferChain finish();
  /// The same as one buffer, copied unless it is one already.
  Buffer finish_flat();

 private:
  uint8_t* room(size_t n) {
    if (block_.size() - used_ < n) grow(n);
    return block_.data() + used_;
  }
  void grow(size_t n);
  void close_slice();

  BufferChain finished_;
  size_t finished_size_ = 0;
  Buffer block_;
  size_t used_ = 0;
  size_t slice_from_ = 0;
  size_t next_block_;
};

/// The one codec behind the templates below (layout.cc). `message` points to a message that has this layout.
Status decode_message(Reader& in, const Layout& layout, void* message, int16_t version);
void encode_message(Writer& out, const Layout& layout, const void* message, int16_t version);
std::string message_text(const Layout& layout, const void* message, int16_t version);

template <class M>
Result<M> decode_from(Reader in, int16_t version, size_t memory_max) {
  in.limit_memory(memory_max);
  M message;
  TRY(decode_message(in, M::kLayout, &message, version));
  return message;
}

/// Decodes message `M` (one of those in tables/) at `version`. Bytes after it are ignored, as in Kafka. `memory_max` is
/// a further limit on the memory for its arrays. Errors: unsupported_version if M has no such version; truncated,
/// malformed.
template <class M>
Result<M> decode(const Buffer& body, int16_t version, size_t memory_max = SIZE_MAX) {
  return decode_from<M>(Reader(body), version, memory_max);
}
template <class M>
Result<M> decode(ConstBytes body, int16_t version) {
  return decode_from<M>(Reader(body), version, SIZE_MAX);
}

/// Fields that `version` does not have are left out; a null that it does not allow is written as empty. Precondition: M
/// has the version.
template <class M>
void encode(Writer& out, const M& message, int16_t version) {
  encode_message(out, M::kLayout, &message, version);
}

/// For people: {"Name":value,…} with the fields that `version` has.
template <class M>
std::string to_text(const M& message, int16_t version) {
  return message_text(M::kLayout, &message, version);
}

template <class M>
Buffer encode_flat(const M& message, int16_t version) {
  Writer out;
  encode(out, message, version);
  return out.finish_flat();
}

/// Messages prefixed with their version (int16): keys and values of internal topics, and the blobs of the consumer
/// protocol.
template <class M>
Buffer encode_versioned(const M& message, int16_t version = M::kMaxVersion) {
  Writer out;
  out.fixed<int16_t>(version);
  encode(out, message, version);
  return out.finish_flat();
}
/// A version newer than the known ones is read as the newest known one (consumer protocol, KIP-429).
template <class M>
Result<M> decode_versioned(ConstBytes bytes) {
  if (bytes.size() < 2) return Error(ErrorCode::truncated, "version");
  int16_t version = load_be<int16_t>(bytes.data());
  return decode<M>(bytes.subspan(2), version > M::kMaxVersion ? M::kMaxVersion : version);
}

}  // namespace weir::wire
