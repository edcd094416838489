// Converts the format `series 1` of releases 0.1.1 and 0.2.0 (series/format.md).
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "processor/monitor/series/archive_database.h"

namespace weir::processor {

/// The old blocks stay until the last step, so after a crash this begins again.
Status SeriesArchive::convert(const std::function<void()>& progressed) {
  rocksdb::WriteBatch earlier_attempt, last_step;
  TRY(archive_status(earlier_attempt.DeleteRange(archive_key(kBlocks), key_after(kBlocks))));
  TRY(db_->each(archive_key(kSlices), kSliceKeyBytes,
                [&](std::string_view key, std::string_view) { return archive_status(earlier_attempt.Delete(key)); }));
  TRY(db_->write(earlier_attempt));
  std::map<std::string, Head, std::less<>> heads;  // by the hash in their keys
  TRY(each_head([&](Head head) {
    head.blocks = {};
    Head& place = heads[head_key(head.labels).substr(1)];
    place = std::move(head);
  }));
  const std::string old_first = archive_key(kFirstFormatBlocks), old_end = key_after(kFirstFormatBlocks);
  TRY(db_->each(old_first, kBlockKeyBytes, [&](std::string_view key, std::string_view value) -> Status {
    progressed();
    TRY_ASSIGN(const SampleBlock block, read_block(value));
    const auto found = heads.find(key.substr(9));
    if (found == heads.end() || block.last_ms() <= found->second.blocks.last_ms) return {};
    Head& head = found->second;
    std::vector<Sample> last;
    if (!head.latest.overlaps(block.last_ms() + 1, INT64_MAX)) block.read(block.last_ms(), block.last_ms(), last);
    if (!last.empty()) head.last_value = last[0].value;
    return put_block(head.blocks, block, block.first_ms());
  }));
  for (const auto& [hash, head] : heads) TRY(put_head(head));
  TRY(archive_status(last_step.DeleteRange(old_first, old_end)));
  TRY(archive_status(last_step.Put(kArchiveFormatKey, kArchiveFormat)));
  TRY(db_->write(last_step));
  TRY(archive_status(db_->db->Flush({})));
  return db_->free_files(old_first, old_end);
}

}  // namespace weir::processor
