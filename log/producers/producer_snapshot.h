#pragma once
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/util/bytes.h"
#include "base/util/result.h"
#include "log/producers/producer_table.h"

namespace weir::log {

/// Up to this many producers, the event loop may go through all those of a log.
inline constexpr size_t kFewProducers = 1024;

/// What a `.snapshot` file holds (format.md §7).
struct ProducerImage {
  ProducerTable table;
  std::map<Offset, Offset> ended_txns;  // first offset -> marker's, until the high watermark passes the marker
  Offset last_offset_seen = -1;
  LeaderEpoch era = 0;

  /// The state before `offset`, without later batches. If there are more producers than fit in `bytes_max`, it has
  /// those with an open transaction, and then those that wrote last.
  std::vector<uint8_t> encode(Offset offset, size_t bytes_max = SIZE_MAX) const;
  static Result<ProducerImage> decode(ConstBytes bytes, Offset expected_offset);
};

/// The producer state before an offset, on its way to a file. That of many producers is not encoded at once, so that
/// the pool of threads can do it.
class ProducerSnapshot {
 public:
  using Encoded = std::shared_ptr<const std::vector<uint8_t>>;

  ProducerSnapshot(Offset offset, Encoded bytes) : offset_(offset), bytes_(std::move(bytes)) {}
  ProducerSnapshot(Offset offset, const ProducerImage& image);

  Offset offset() const { return offset_; }
  /// Whether it was made of many producers.
  bool is_large() const { return large_; }
  bool is_encoded() const { return bytes_ != nullptr; }
  /// Encodes it, unless that was done.
  const Encoded& bytes();
  /// For another thread to encode. Precondition: it is not encoded.
  ProducerImage image() const { return image_; }
  void set_encoded(Encoded bytes);

 private:
  Offset offset_;
  bool large_ = false;
  ProducerImage image_;  // until it is encoded
  Encoded bytes_;
};

}  // namespace weir::log
