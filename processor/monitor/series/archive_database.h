#pragma once
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <xxhash.h>

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include "base/util/codec.h"
#include "processor/monitor/series/series_archive.h"

/// The keys and values of a SeriesArchive (format.md), and the calls to RocksDB.
namespace weir::processor {

inline constexpr const char* kArchiveFormatKey = "format";
inline constexpr const char *kArchiveFormat = "series 2", *kFirstArchiveFormat = "series 1";
inline constexpr const char* kArchiveNoteKey = "note";
inline constexpr char kHeads = 'H', kBlocks = 'C', kSlices = 'S', kFirstFormatBlocks = 'B';  // first byte of the keys
inline constexpr size_t kHeadKeyBytes = 17, kBlockKeyBytes = 25, kSliceKeyBytes = 9;

inline Error damaged_archive(std::string why) {
  return Error(ErrorCode::corrupt_message, "series on disk", std::move(why));
}

inline Status archive_status(const rocksdb::Status& done) {
  if (done.ok()) return {};
  // A file that is missing is as bad as one that is damaged.
  if (done.IsCorruption() || done.IsPathNotFound() || done.IsInvalidArgument()) return damaged_archive(done.ToString());
  return Error(done.IsNoSpace() ? ErrorCode::no_space : ErrorCode::io_error, "series on disk", done.ToString());
}

/// Most significant byte first, so that keys sort as numbers do.
inline std::string archive_key(char kind, std::initializer_list<uint64_t> numbers = {}) {
  std::string key(1, kind);
  for (const uint64_t number : numbers)
    for (int shift = 56; shift >= 0; shift -= 8) key += static_cast<char>(number >> shift);
  return key;
}
inline std::string key_after(char kind) { return archive_key(static_cast<char>(kind + 1)); }

inline std::string head_key(const Labels& labels) {
  StateWriter text;
  for (const Label& l : labels) {
    text.string(l.name);
    text.string(l.value);
  }
  const XXH128_hash_t hash = XXH3_128bits(text.bytes().data(), text.bytes().size());
  return archive_key(kHeads, {hash.high64, hash.low64});
}

inline Result<StateReader> open_value(std::string_view value) {
  auto in = StateReader::open(as_bytes(value));
  if (!in) return damaged_archive("the checksum of a value does not match");
  return in;
}

inline Result<SampleBlock> read_block(std::string_view value) {
  TRY_ASSIGN(StateReader in, open_value(value));
  SampleBlock block = SampleBlock::read(in);
  if (!in.ok() || block.count() == 0) return damaged_archive("a block of samples has another format");
  return block;
}

/// No deleted range is ever read. An iterator of RocksDB 7.8 that heeds them ends without an error if it steps into a
/// file whose beginning is damaged.
inline rocksdb::ReadOptions reading_before(const rocksdb::Slice& end) {
  rocksdb::ReadOptions o;
  o.iterate_upper_bound = &end;
  o.ignore_range_deletions = true;
  return o;
}

/// Changes reach the disk on RocksDB's threads, and so do their failures.
class SeriesArchive::Failures final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* error) override { set(*error); }
  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override { set(info.new_bg_error); }
  Status last() const { return archive_status(*last_.load()); }

 private:
  void set(const rocksdb::Status& status) { last_ = std::make_shared<const rocksdb::Status>(status); }
  std::atomic<std::shared_ptr<const rocksdb::Status>> last_ = std::make_shared<const rocksdb::Status>();
};

struct SeriesArchive::Database {
  std::shared_ptr<Failures> failures = std::make_shared<Failures>();
  std::unique_ptr<rocksdb::DB> db;
  rocksdb::WriteOptions unlogged;  // what a crash takes comes from the topics again

  Status put(std::string_view key, std::string_view value) { return archive_status(db->Put(unlogged, key, value)); }

  Status write(rocksdb::WriteBatch& batch) { return archive_status(db->Write(unlogged, &batch)); }
  /// Greater than any number that a change so far has stored.
  uint64_t new_number() const { return db->GetLatestSequenceNumber() + 1; }
  /// Deletes the files that hold only these keys, without waiting for a compaction.
  Status free_files(const rocksdb::Slice& first, const rocksdb::Slice& end) {
    return archive_status(rocksdb::DeleteFilesInRange(db.get(), db->DefaultColumnFamily(), &first, &end, false));
  }

  /// Empty if there is no such key.
  Result<std::string> get(std::string_view key) const {
    std::string value;
    const rocksdb::Status found = db->Get({}, key, &value);
    if (!found.IsNotFound()) TRY(archive_status(found));
    return value;
  }

  /// Calls `take(key, value)` for all keys of the kind of `first`, from that one on.
  template <class Take>
  Status each(const std::string& first, size_t key_bytes, Take take) const {
    const std::string end = key_after(first[0]);
    const rocksdb::Slice upper(end);
    rocksdb::ReadOptions options = reading_before(upper);
    options.readahead_size = 1 << 20;
    options.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> rows(db->NewIterator(options));
    for (rows->Seek(first); rows->Valid(); rows->Next()) {
      if (rows->key().size() != key_bytes) return damaged_archive("a key has another format");
      TRY(take(rows->key().ToStringView(), rows->value().ToStringView()));
    }
    return archive_status(rows->status());
  }
};

}  // namespace weir::processor
