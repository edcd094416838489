#include "tools/admin/backup/restore_packs.h"

#include <algorithm>
#include <deque>

#include "base/util/check.h"

namespace weir::backup {
namespace {

/// Its bytes as they are stored. They are empty if it is missing.
Result<std::string> stored_pack(Repository& repository, const Blob& blob, Status& damage) {
  auto pack = repository.get(blob);
  if (!is_damage(pack.code())) return pack;
  damage = pack.error();
  auto unchecked = repository.store().get(blob.name(), kObjectBytesMax);
  return is_damage(unchecked.code()) ? Result<std::string>(std::string()) : unchecked;
}

}  // namespace

Status read_packs(Repository& repository, const Manifest& manifest, const char* step, const PartitionOffsets& from,
                  const std::function<Status(const PackPieces&)>& each) {
  const auto contents = contents_of_packs(manifest);
  const int64_t total = BackupSummary::of(manifest).bytes;
  int64_t done = 0;
  for (size_t i = 0; i < contents.size(); ++i) {
    std::string pack;
    std::deque<std::string> salvaged;
    PackPieces wanted;
    for (const auto& [tp, extent] : contents[i]) {
      done += extent->bytes;
      const SavedPartition& saved = manifest.partitions.at(*tp);
      const Offset first = std::max(saved.start, from.empty() ? 0 : from.at(*tp));
      if (first >= std::min(extent->end, saved.end)) continue;
      if (wanted.pieces.empty()) {
        TRY_ASSIGN(pack, stored_pack(repository, manifest.packs[i], wanted.damage));
      }
      if (wanted.damage) {
        const auto batches = batches_of(pack, *extent, first);
        if (batches) {
          wanted.pieces.push_back({*tp, *extent, *batches, {}});
          continue;
        }
        wanted.damage = fault_of_object(manifest.packs[i].name(), batches.code());
      }
      CHECK(!wanted.damage.ok(), "batches are dropped only from a pack that is reported as damaged");
      WholeBatches whole = whole_batches_of(pack, *extent, first);
      wanted.pieces.push_back(
          {*tp, *extent, as_bytes(salvaged.emplace_back(std::move(whole.batches))), std::move(whole.lost)});
    }
    if (!wanted.pieces.empty()) TRY(each(wanted));
    TRY(repository.advance(step, done, total, std::ssize(pack)));
  }
  return {};
}

}  // namespace weir::backup
