#pragma once
#include <memory>
#include <optional>

#include "base/util/buffer.h"
#include "base/util/result.h"

namespace weir::broker {

struct FrameLimits {
  size_t chunk_bytes = 16 << 10;      // per receive, while no long frame is arriving
  size_t direct_bytes_max = 1 << 20;  // per receive into a long frame's own buffer
  size_t begin_bytes_max = SIZE_MAX;  // first buffer of a longer frame; doubled as the frame arrives
  size_t frame_bytes_min = 8;
  size_t frame_bytes_max = 100 << 20;
  size_t low_water_mark_max = 1 << 20;
};

/// Splits a byte stream into Kafka's frames: four bytes of length, then the content. Owns the memory that a receive
/// writes into. At most one receive may be in flight, and what space() returned stays valid until the next space().
/// A long frame is received directly into its own buffer.
///
/// From 128 KiB to `begin_bytes_max`, such a buffer is on huge pages, from where the journal writes records without a
/// copy. As all of it is resident at once, a peer gets one only after it has sent as many bytes in complete frames.
class FrameReader {
 public:
  explicit FrameReader(const FrameLimits& limits) : limits_(limits) {}

  /// Where the next bytes go; never empty.
  Bytes space();
  /// How many bytes of the last space() are worth waiting for; the peer owes at least that many.
  size_t low_water_mark() const { return low_water_mark_; }
  /// Call it when `bytes` have arrived in space(). Precondition: next() has returned nullopt.
  void received(size_t bytes);
  /// The next complete frame without its length; nullopt if more bytes are needed. Errors: malformed, with the length,
  /// if that is out of bounds; the rest of the stream is then useless.
  Result<std::optional<Buffer>> next();
  /// Whether next() would return a frame that has arrived in one piece, and is long enough for any request's header.
  bool has_whole_frame() const;
  /// Whether all bytes that have arrived were returned as frames.
  bool is_between_frames() const { return left_.empty() && !in_frame_ && length_have_ == 0; }
  /// The size of the frame that is arriving; 0 if there is none.
  size_t frame_bytes() const { return in_frame_ ? frame_size_ : 0; }
  /// How much of that frame has arrived.
  size_t received_bytes() const { return have_; }
  /// The most memory that the frame takes after the next receive.
  size_t bytes_after_receive() const;
  /// What low_water_mark() will be for the next receive.
  size_t awaited_bytes() const;
  void set_low_water_mark_max(size_t bytes) { limits_.low_water_mark_max = bytes; }
  /// For the frames whose length has not arrived yet.
  void set_limits(size_t least, size_t most) { limits_.frame_bytes_min = least, limits_.frame_bytes_max = most; }
  /// After an error: whether the length is the beginning of a TLS handshake.
  bool met_tls() const { return length_[0] == 0x16 && length_[1] == 3; }
  /// After an error of next(): the length that the frame claimed.
  int32_t refused_length() const { return load_be<int32_t>(length_); }

 private:
  Status take_length();
  bool is_on_huge_pages() const;
  void begin_frame();
  void copy_to_frame(ConstBytes& bytes);
  void make_room();

  FrameLimits limits_;
  std::unique_ptr<uint8_t[]> chunk_;
  ConstBytes left_;        // the part of the chunk that is received but not parsed
  ConstBytes head_;        // the part of the chunk that begins a frame without a buffer
  Buffer frame_, target_;  // the current frame; what a receive may write into
  uint8_t length_[4];
  size_t length_have_ = 0, have_ = 0, frame_size_ = 0, low_water_mark_ = 1;
  uint64_t completed_bytes_ = 0;
  bool in_frame_ = false, begun_ = false, into_frame_ = false;
};

}  // namespace weir::broker
