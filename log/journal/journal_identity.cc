#include "log/journal/journal_identity.h"

#include <algorithm>

#include "base/util/buffer.h"
#include "base/util/bytes.h"
#include "log/checksum.h"
#include "log/journal/commit_journal.h"

namespace weir::log {
namespace {

constexpr uint32_t kMagic = 0x44494A57;  // "WJID"
constexpr size_t kSize = 24;             // without the checksum

}  // namespace

Result<JournalIdentity> JournalIdentity::read(io::Disk& disk, io::FileId journal) {
  Buffer block = Buffer::allocate(CommitJournal::kBlock, CommitJournal::kBlock);
  TRY_ASSIGN(const size_t got, disk.read_now(journal, 0, block.mutable_bytes()));
  const uint8_t* p = block.data();
  if (got < block.size() || load_le<uint32_t>(p) != kMagic || load_le<uint64_t>(p + kSize) != xxh3({p, kSize}))
    return JournalIdentity{};
  return JournalIdentity{load_le<uint64_t>(p + 8), load_le<uint64_t>(p + 16), true};
}

Status JournalIdentity::write(io::Disk& disk, io::FileId journal) const {
  Buffer block = Buffer::allocate(CommitJournal::kBlock, CommitJournal::kBlock);
  uint8_t* p = block.data();
  std::fill(p, p + block.size(), uint8_t{0});
  store_le<uint32_t>(p, kMagic);
  store_le<uint64_t>(p + 8, before);
  store_le<uint64_t>(p + 16, now);
  store_le<uint64_t>(p + kSize, xxh3({p, kSize}));
  TRY(disk.write_now(journal, 0, block.bytes()));
  return disk.sync_now(journal);
}

}  // namespace weir::log
