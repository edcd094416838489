#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/admin/backup/manifest.h"

/// Decides what a restore keeps of a damaged backup. No I/O.
namespace weir::backup {

struct OffsetRange {
  Offset from = 0, end = 0;
  bool operator==(const OffsetRange&) const = default;
};

struct WholeBatches {
  std::string batches{};
  std::vector<OffsetRange> lost{};  // in rising order
};
/// The batches of an extent that match their CRC and fit between their neighbours. `pack` may be cut short or empty.
/// Whatever ends at or below `from` is left out.
WholeBatches whole_batches_of(std::string_view pack, const Extent& extent, Offset from);

struct Gap {
  TopicPartition tp;
  OffsetRange offsets;
  /// If set, only this producer's records are missing: its transaction's outcome may have been in the next gap.
  std::optional<ProducerId> producer{};
  bool operator==(const Gap&) const = default;
  void fields(auto& v) const {
    v.field("topic", tp.topic).field("partition", tp.partition).field("from", offsets.from).field("end", offsets.end);
    v.field("producer_id", producer);
  }
};

/// A gap may have swallowed an abort marker, and the producer's next commit would then show the aborted records. So a
/// transaction that is open at a gap loses its records before the gap.
class Salvage {
 public:
  /// The first pass takes all batches and losses, in order within each partition.
  void scan(const TopicPartition& tp, ConstBytes batches, const std::vector<OffsetRange>& lost);
  std::vector<Gap> gaps() const;
  /// Whether the first pass has found this loss.
  bool knows(const TopicPartition& tp, const OffsetRange& lost) const;
  bool alters(const TopicPartition& tp) const { return gaps_.contains(tp); }
  /// The second pass: the batches to append in place of these.
  std::string apply(const TopicPartition& tp, ConstBytes batches) const;

 private:
  void add_loss(const TopicPartition& tp, const OffsetRange& lost);

  std::map<TopicPartition, std::map<ProducerId, Offset>> open_;  // the first offsets of open transactions
  std::map<TopicPartition, std::vector<Gap>> gaps_;
};

}  // namespace weir::backup
