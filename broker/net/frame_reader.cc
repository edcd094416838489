#include "broker/net/frame_reader.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/util/huge_pages.h"

namespace weir::broker {

Bytes FrameReader::space() {
  CHECK(left_.empty(), "bytes received before were not looked at", left_.size());
  low_water_mark_ = 1;
  if (in_frame_) begin_frame();
  into_frame_ = in_frame_ && frame_size_ - have_ >= limits_.chunk_bytes;
  if (into_frame_) {
    make_room();
    target_ = frame_;
    const size_t size = std::min({frame_.size() - have_, limits_.direct_bytes_max, bytes_after_receive() - have_});
    low_water_mark_ = awaited_bytes();
    return frame_.mutable_bytes().subspan(have_, size);
  }
  target_ = Buffer();
  if (!chunk_) chunk_ = std::make_unique_for_overwrite<uint8_t[]>(limits_.chunk_bytes);
  return {chunk_.get(), limits_.chunk_bytes};
}

void FrameReader::received(size_t bytes) {
  CHECK(left_.empty(), "bytes received before were not looked at", left_.size());
  target_ = Buffer();
  if (into_frame_) {
    have_ += bytes;
    CHECK(have_ <= frame_.size(), "more than the frame was received", have_, frame_.size());
    into_frame_ = false;
  } else {
    CHECK(bytes <= limits_.chunk_bytes, "more than the chunk was received", bytes);
    left_ = {chunk_.get(), bytes};
  }
}

Status FrameReader::take_length() {
  size_t n = std::min(left_.size(), sizeof length_ - length_have_);
  std::memcpy(length_ + length_have_, left_.data(), n);
  length_have_ += n;
  left_ = left_.subspan(n);
  if (length_have_ < sizeof length_) return {};
  int32_t length = load_be<int32_t>(length_);
  if (length < 0 || static_cast<size_t>(length) < limits_.frame_bytes_min ||
      static_cast<size_t>(length) > limits_.frame_bytes_max) {
    return Error(ErrorCode::malformed, "frame",
                 std::to_string(length) + " bytes, allowed are " + std::to_string(limits_.frame_bytes_min) + " to " +
                     std::to_string(limits_.frame_bytes_max));
  }
  length_have_ = 0;
  frame_size_ = static_cast<size_t>(length);
  have_ = 0;
  in_frame_ = true;
  return {};
}

bool FrameReader::is_on_huge_pages() const {
  return frame_size_ >= huge_pages::kBlockBytesMin &&
         frame_size_ <= std::min<uint64_t>(limits_.begin_bytes_max, completed_bytes_);
}

/// A peer gets no more memory ahead than it has sent before.
size_t FrameReader::bytes_after_receive() const {
  if (is_on_huge_pages()) return frame_size_;
  const uint64_t trusted = std::max<uint64_t>({limits_.chunk_bytes, have_, completed_bytes_});
  return std::min<uint64_t>(frame_size_, have_ + std::min<uint64_t>(trusted, limits_.direct_bytes_max));
}

/// Bytes in the socket are not counted, so a receive waits only if the whole frame is already counted.
size_t FrameReader::awaited_bytes() const {
  if (!in_frame_ || !is_on_huge_pages() || frame_size_ - have_ < limits_.chunk_bytes) return 1;
  return std::min({frame_size_ - have_, limits_.direct_bytes_max, limits_.low_water_mark_max});
}

/// The beginning of a frame stays in the chunk until the frame is complete or its owner receives more.
void FrameReader::begin_frame() {
  if (std::exchange(begun_, true)) return;
  frame_ = is_on_huge_pages() ? Buffer::allocate(frame_size_, huge_pages::kAlignment)
                              : Buffer::allocate(std::min(frame_size_, limits_.begin_bytes_max));
  have_ = 0;
  copy_to_frame(head_);
}

void FrameReader::copy_to_frame(ConstBytes& bytes) {
  while (!bytes.empty() && have_ < frame_size_) {
    make_room();
    const size_t n = std::min(bytes.size(), frame_.size() - have_);
    std::memcpy(frame_.data() + have_, bytes.data(), n);
    have_ += n;
    bytes = bytes.subspan(n);
  }
}

/// Grows the buffer as bytes arrive instead of trusting the claimed length: the memory of many long frames, once freed,
/// would stay in the process.
void FrameReader::make_room() {
  if (have_ < frame_.size() || have_ == frame_size_) return;
  Buffer larger = Buffer::allocate(std::min(frame_size_, 2 * frame_.size()));
  std::memcpy(larger.data(), frame_.data(), have_);
  frame_ = std::move(larger);
}

Result<std::optional<Buffer>> FrameReader::next() {
  if (!in_frame_ && !left_.empty()) TRY(take_length());
  if (!in_frame_) return std::optional<Buffer>();
  if (!begun_ && have_ + left_.size() < frame_size_) {
    if (!left_.empty()) head_ = std::exchange(left_, {});
    have_ = head_.size();
    return std::optional<Buffer>();
  }
  begin_frame();
  copy_to_frame(left_);
  if (have_ < frame_size_) return std::optional<Buffer>();
  in_frame_ = begun_ = false;
  have_ = 0;
  completed_bytes_ += frame_size_;
  return std::optional<Buffer>(std::exchange(frame_, Buffer()));
}

bool FrameReader::has_whole_frame() const {
  if (in_frame_ || length_have_ > 0 || left_.size() < sizeof length_) return false;
  const size_t size = load_be<uint32_t>(left_.data());
  return size >= std::max(limits_.frame_bytes_min, FrameLimits().frame_bytes_min) &&
         size <= std::min(limits_.frame_bytes_max, left_.size() - sizeof length_);
}

}  // namespace weir::broker
