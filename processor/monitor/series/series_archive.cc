#include "processor/monitor/series/series_archive.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <xxhash.h>

#include <atomic>
#include <filesystem>

#include "base/util/codec.h"

namespace weir::processor {
namespace {

constexpr const char* kFormatKey = "format";
constexpr const char* kFormat = "series 1";
constexpr const char* kNoteKey = "note";
constexpr char kHeads = 'H', kBlocks = 'B';  // first byte of the keys
constexpr size_t kWriteBufferBytes = 4 << 20, kCacheBytes = 4 << 20;

rocksdb::Slice slice(std::string_view s) { return {s.data(), s.size()}; }

Error damaged(std::string why) { return Error(ErrorCode::corrupt_message, "series on disk", std::move(why)); }

Status check(const rocksdb::Status& done) {
  if (done.ok()) return {};
  // A file that is missing is as bad as one that is damaged.
  if (done.IsCorruption() || done.IsPathNotFound() || done.IsInvalidArgument()) return damaged(done.ToString());
  return Error(done.IsNoSpace() ? ErrorCode::no_space : ErrorCode::io_error, "series on disk", done.ToString());
}

/// Most significant byte first, so that keys sort as numbers do.
void append_archived_number(std::string& key, uint64_t number) {
  for (int shift = 56; shift >= 0; shift -= 8) key += static_cast<char>(number >> shift);
}

uint64_t number_at(std::string_view key, size_t at) {
  uint64_t out = 0;
  for (size_t i = at; i < at + 8; ++i) out = out << 8 | static_cast<uint8_t>(key[i]);
  return out;
}

std::string head_key(const SeriesArchive::SeriesKey& series) {
  std::string key(1, kHeads);
  append_archived_number(key, series.high);
  append_archived_number(key, series.low);
  return key;
}

/// By time first: what is old lies in few files, which are deleted as a whole.
std::string block_key(int64_t first_ms, const SeriesArchive::SeriesKey& series) {
  std::string key(1, kBlocks);
  append_archived_number(key, static_cast<uint64_t>(first_ms));
  append_archived_number(key, series.high);
  append_archived_number(key, series.low);
  return key;
}

Result<SampleBlock> read_block(std::string_view value) {
  TRY_ASSIGN(StateReader in, StateReader::open(as_bytes(value)));
  SampleBlock block = SampleBlock::read(in);
  if (!in.ok() || block.count() == 0) return damaged("a block of samples has another format");
  return block;
}

Result<SeriesArchive::Head> read_head(std::string_view value) {
  TRY_ASSIGN(StateReader in, StateReader::open(as_bytes(value)));
  SeriesArchive::Head head;
  head.source = in.u64();
  for (uint64_t n = in.count(2); n > 0; --n) {
    Label& l = head.labels.emplace_back();
    l.name = in.string();
    l.value = in.string();
  }
  head.latest = SampleBlock::read(in);
  if (!in.ok()) return damaged("the labels of a series have another format");
  return head;
}

rocksdb::Options options() {
  rocksdb::Options o;
  o.create_if_missing = true;
  o.write_buffer_size = kWriteBufferBytes;
  o.max_write_buffer_number = 2;
  o.target_file_size_base = 8 << 20;
  o.compression = rocksdb::kNoCompression;  // samples are compressed already
  o.max_open_files = 256;
  o.max_manifest_file_size = 1 << 20;
  o.allow_fallocate = false;  // the manifest alone would take 4 MiB
  o.keep_log_file_num = 1;
  o.info_log_level = rocksdb::ERROR_LEVEL;
  o.stats_dump_period_sec = 0;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(kCacheBytes, /*num_shard_bits=*/0);
  table.format_version = 5;
  o.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return o;
}

}  // namespace

/// Changes reach the disk on RocksDB's threads, and so do their failures.
class SeriesArchive::Failures final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* error) override { set(*error); }
  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override { set(info.new_bg_error); }
  Status last() const { return check(*last_.load()); }

 private:
  void set(const rocksdb::Status& status) { last_ = std::make_shared<const rocksdb::Status>(status); }
  std::atomic<std::shared_ptr<const rocksdb::Status>> last_ = std::make_shared<const rocksdb::Status>();
};

struct SeriesArchive::Database {
  std::shared_ptr<Failures> failures = std::make_shared<Failures>();
  std::unique_ptr<rocksdb::DB> db;
  rocksdb::WriteOptions unlogged;  // what a crash takes comes from the topics again

  Status put(std::string_view key, std::string_view value) {
    return check(db->Put(unlogged, slice(key), slice(value)));
  }

  /// Empty if there is no such key.
  Result<std::string> get(std::string_view key) const {
    std::string value;
    const rocksdb::Status found = db->Get({}, slice(key), &value);
    if (!found.IsNotFound()) TRY(check(found));
    return value;
  }

  /// Calls `take(key, value)` for all keys that begin with `kind`.
  template <class Take>
  Status each(char kind, size_t key_bytes, Take take) const {
    const std::string end(1, static_cast<char>(kind + 1));
    const rocksdb::Slice upper(end);
    rocksdb::ReadOptions options;
    options.iterate_upper_bound = &upper;
    options.readahead_size = 1 << 20;
    options.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> rows(db->NewIterator(options));
    for (rows->Seek(rocksdb::Slice(&kind, 1)); rows->Valid(); rows->Next()) {
      if (rows->key().size() != key_bytes) return damaged("a key has another format");
      TRY(take(rows->key().ToStringView(), rows->value().ToStringView()));
    }
    return check(rows->status());
  }
};

SeriesArchive::SeriesKey SeriesArchive::key_of(const Labels& labels) {
  StateWriter text;
  for (const Label& l : labels) text.string(l.name), text.string(l.value);
  const XXH128_hash_t hash = XXH3_128bits(text.bytes().data(), text.bytes().size());
  return {hash.high64, hash.low64};
}

Result<std::unique_ptr<SeriesArchive>> SeriesArchive::open(const std::string& directory) {
  auto database = std::make_unique<Database>();
  database->unlogged.disableWAL = true;
  rocksdb::Options with_listener = options();
  with_listener.listeners.push_back(database->failures);
  rocksdb::DB* db = nullptr;
  TRY(check(rocksdb::DB::Open(with_listener, directory, &db)));
  database->db.reset(db);
  TRY_ASSIGN(const std::string format, database->get(kFormatKey));
  if (format.empty() && db->GetLatestSequenceNumber() == 0) {
    TRY(database->put(kFormatKey, kFormat));
  } else if (format != kFormat) {
    return damaged("their format is `" + format + "` instead of `" + kFormat + "`");
  }
  return std::unique_ptr<SeriesArchive>(new SeriesArchive(std::move(database)));
}

void SeriesArchive::remove(const std::string& directory) {
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
}

SeriesArchive::SeriesArchive(std::unique_ptr<Database> db) : db_(std::move(db)) {}
SeriesArchive::~SeriesArchive() {
  // RocksDB would drop what it has not written yet.
  (void)db_->db->Flush({});
}

Status SeriesArchive::put_head(const SeriesKey& series, const Head& head) {
  StateWriter out;
  out.u64(head.source);
  out.count(head.labels.size());
  for (const Label& l : head.labels) {
    out.string(l.name);
    out.string(l.value);
  }
  head.latest.write(out);
  return db_->put(head_key(series), as_string(out.sealed()));
}

Status SeriesArchive::put_block(const SeriesKey& series, const SampleBlock& block) {
  StateWriter out;
  block.write(out);
  return db_->put(block_key(block.first_ms(), series), as_string(out.sealed()));
}

Status SeriesArchive::remove_series(const SeriesKey& series, const std::vector<int64_t>& first_ms) {
  for (int64_t first : first_ms) TRY(check(db_->db->Delete(db_->unlogged, block_key(first, series))));
  return check(db_->db->Delete(db_->unlogged, head_key(series)));
}

Status SeriesArchive::remove_before(int64_t first_ms) {
  const std::string from = block_key(0, {}), to = block_key(first_ms, {});
  const rocksdb::Slice first(from), last(to);
  // Whole files go at once; the rest is marked.
  TRY(check(rocksdb::DeleteFilesInRange(db_->db.get(), db_->db->DefaultColumnFamily(), &first, &last, false)));
  return check(db_->db->DeleteRange(db_->unlogged, db_->db->DefaultColumnFamily(), first, last));
}

Status SeriesArchive::put_note(const std::string& note) {
  TRY(db_->put(kNoteKey, note));
  rocksdb::FlushOptions soon;
  soon.wait = false;
  return check(db_->db->Flush(soon));
}

Status SeriesArchive::written() const { return db_->failures->last(); }

Result<SampleBlock> SeriesArchive::block(const SeriesKey& series, int64_t first_ms) const {
  TRY_ASSIGN(const std::string value, db_->get(block_key(first_ms, series)));
  if (value.empty()) return damaged("a block of samples is missing");
  return read_block(value);
}

Result<std::string> SeriesArchive::note() const { return db_->get(kNoteKey); }

Status SeriesArchive::each_head(const std::function<void(const SeriesKey&, Head)>& take) const {
  return db_->each(kHeads, head_key({}).size(), [&](std::string_view key, std::string_view value) -> Status {
    TRY_ASSIGN(Head head, read_head(value));
    take({number_at(key, 1), number_at(key, 9)}, std::move(head));
    return {};
  });
}

Status SeriesArchive::each_block(const std::function<void(const SeriesKey&, SampleBlock)>& take) const {
  return db_->each(kBlocks, block_key(0, {}).size(), [&](std::string_view key, std::string_view value) -> Status {
    TRY_ASSIGN(SampleBlock block, read_block(value));
    take({number_at(key, 9), number_at(key, 17)}, std::move(block));
    return {};
  });
}

}  // namespace weir::processor
