#include "tools/admin/backup/salvage.h"

#include <algorithm>
#include <utility>

#include "base/wire/record_batch.h"

namespace weir::backup {
namespace {

std::optional<wire::RecordBatchView> sound_batch_at(ConstBytes bytes, size_t at, const Extent& extent) {
  constexpr size_t kMagicAt = 16;
  if (at + wire::kBatchHeaderBytes > bytes.size() || bytes[at + kMagicAt] != 2) return std::nullopt;
  const auto batch = wire::RecordBatchView::parse(bytes.subspan(at));
  if (!batch || batch->base_offset() < extent.base || batch->end_offset() <= batch->base_offset() ||
      batch->end_offset() > extent.end || !batch->crc_matches())
    return std::nullopt;
  return *batch;
}

/// A damaged batch's length is trusted if another batch, or the end, follows there. Otherwise every byte is tried.
std::vector<wire::RecordBatchView> sound_batches_in(ConstBytes bytes, const Extent& extent) {
  std::vector<wire::RecordBatchView> found;
  bool at_boundary = true;
  for (size_t at = 0; at < bytes.size();) {
    if (const auto batch = sound_batch_at(bytes, at, extent)) {
      found.push_back(*batch);
      at += batch->size_in_bytes();
      at_boundary = true;
      continue;
    }
    size_t step = 1;
    if (std::exchange(at_boundary, false)) {
      const auto damaged = wire::RecordBatchView::parse(bytes.subspan(at));
      const size_t size = damaged ? damaged->size_in_bytes() : 1;
      if (at + size == bytes.size() || sound_batch_at(bytes, at + size, extent)) step = size;
    }
    at += step;
  }
  return found;
}

}  // namespace

WholeBatches whole_batches_of(std::string_view pack, const Extent& extent, Offset from) {
  const ConstBytes bytes = as_bytes(pack.substr(std::min<size_t>(extent.position, pack.size()), extent.bytes));
  const std::vector<wire::RecordBatchView> found = sound_batches_in(bytes, extent);
  WholeBatches out;
  Offset next = extent.base;
  size_t position = 0;
  // Offsets may have holes from compaction, so there is a loss only where bytes are passed over.
  const auto reach = [&](size_t at, Offset offset) {
    if (at > position && offset > std::max(next, from)) out.lost.push_back({std::max(next, from), offset});
  };
  for (size_t i = 0; i < found.size(); ++i) {
    // No CRC covers the base offset. Of two batches that overlap, the one that continues its predecessor is right.
    const wire::RecordBatchView& batch = found[i];
    const bool overlaps = i + 1 < found.size() && found[i + 1].base_offset() >= next &&
                          found[i + 1].base_offset() < batch.end_offset();
    if (batch.base_offset() < next || (batch.base_offset() > next && overlaps)) continue;
    const auto at = static_cast<size_t>(batch.bytes().data() - bytes.data());
    reach(at, batch.base_offset());
    if (batch.end_offset() > from) out.batches += as_string(batch.bytes());
    next = batch.end_offset();
    position = at + batch.size_in_bytes();
  }
  reach(extent.bytes, extent.end);
  return out;
}

void Salvage::scan(const TopicPartition& tp, ConstBytes batches, const std::vector<OffsetRange>& lost) {
  auto& open = open_[tp];
  auto loss = lost.begin();
  wire::BatchIterator all(batches);
  while (const auto batch = all.next()) {
    for (; loss != lost.end() && loss->end <= batch->base_offset(); ++loss) add_loss(tp, *loss);
    if (batch->is_control())
      open.erase(batch->producer_id());
    else if (batch->is_transactional())
      open.try_emplace(batch->producer_id(), batch->base_offset());
  }
  for (; loss != lost.end(); ++loss) add_loss(tp, *loss);
}

void Salvage::add_loss(const TopicPartition& tp, const OffsetRange& lost) {
  std::vector<Gap>& gaps = gaps_[tp];
  for (const auto& [producer, first] : open_[tp]) gaps.push_back({tp, {first, lost.from}, producer});
  open_[tp].clear();
  gaps.push_back({tp, lost});
}

std::vector<Gap> Salvage::gaps() const {
  std::vector<Gap> all;
  for (const auto& [tp, gaps] : gaps_) all.insert(all.end(), gaps.begin(), gaps.end());
  return all;
}

bool Salvage::knows(const TopicPartition& tp, const OffsetRange& lost) const {
  return alters(tp) && std::ranges::any_of(gaps_.at(tp), [&](const Gap& gap) {
           return !gap.producer && gap.offsets.from <= lost.from && lost.end <= gap.offsets.end;
         });
}

std::string Salvage::apply(const TopicPartition& tp, ConstBytes batches) const {
  if (!alters(tp)) return std::string(as_string(batches));
  std::string out;
  wire::BatchIterator all(batches);
  while (const auto batch = all.next()) {
    const auto drops = [&](const Gap& gap) {
      return gap.producer == batch->producer_id() && gap.offsets.from <= batch->base_offset() &&
             batch->base_offset() < gap.offsets.end;
    };
    if (std::ranges::none_of(gaps_.at(tp), drops)) out += as_string(batch->bytes());
  }
  return out;
}

}  // namespace weir::backup
