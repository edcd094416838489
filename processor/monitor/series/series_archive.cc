#include "processor/monitor/series/series_archive.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>
#include <xxhash.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <map>

#include "base/cluster/time_marks.h"
#include "base/util/codec.h"
#include "base/util/rocks_open.h"

namespace weir::processor {
namespace {

constexpr const char* kFormatKey = "format";
constexpr const char *kFormat = "series 2", *kFirstFormat = "series 1";
constexpr const char* kNoteKey = "note";
constexpr char kHeads = 'H', kBlocks = 'C', kSlices = 'S', kFirstFormatBlocks = 'B';  // first byte of the keys
constexpr size_t kHeadKeyBytes = 17, kBlockKeyBytes = 25, kSliceKeyBytes = 9;
/// A slice takes this part of each limit. A query seeks each of its series in each slice.
constexpr int kSlicesPerLimit = 16;
constexpr size_t kBlockBytesMin = 64;  // for its key and header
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
std::string archive_key(char kind, std::initializer_list<uint64_t> numbers = {}) {
  std::string key(1, kind);
  for (const uint64_t number : numbers)
    for (int shift = 56; shift >= 0; shift -= 8) key += static_cast<char>(number >> shift);
  return key;
}
std::string key_after(char kind) { return archive_key(static_cast<char>(kind + 1)); }

uint64_t number_at(std::string_view key, size_t at) {
  uint64_t out = 0;
  for (size_t i = at; i < at + 8; ++i) out = out << 8 | static_cast<uint8_t>(key[i]);
  return out;
}

std::string head_key(const Labels& labels) {
  StateWriter text;
  for (const Label& l : labels) text.string(l.name), text.string(l.value);
  const XXH128_hash_t hash = XXH3_128bits(text.bytes().data(), text.bytes().size());
  return archive_key(kHeads, {hash.high64, hash.low64});
}

/// By slice first: what is old lies in few files, which are deleted as a whole.
std::string block_key(uint64_t slice, uint64_t series, int64_t last_ms) {
  return archive_key(kBlocks, {slice, series, static_cast<uint64_t>(std::max<int64_t>(last_ms, 0))});
}
int64_t last_ms_of(std::string_view block_key) { return static_cast<int64_t>(number_at(block_key, 17)); }

Result<StateReader> open_value(std::string_view value) {
  auto in = StateReader::open(as_bytes(value));
  if (!in) return damaged("the checksum of a value does not match");
  return in;
}

Result<SampleBlock> read_block(std::string_view value) {
  TRY_ASSIGN(StateReader in, open_value(value));
  SampleBlock block = SampleBlock::read(in);
  if (!in.ok() || block.count() == 0) return damaged("a block of samples has another format");
  return block;
}

Result<SeriesArchive::Head> read_head(std::string_view value) {
  TRY_ASSIGN(StateReader in, open_value(value));
  SeriesArchive::Head head;
  head.source = in.u64();
  for (uint64_t n = in.count(2); n > 0; --n) {
    Label& l = head.labels.emplace_back();
    l.name = in.string();
    l.value = in.string();
  }
  head.latest = SampleBlock::read(in);
  if (!in.at_end()) {  // the first format ends here
    head.blocks = {in.u64(), in.i64(), in.i64()};
    head.last_value = std::bit_cast<double>(in.u64());
  }
  if (!in.at_end()) head.first_seen_ms = in.i64();  // release 0.3.0 does not write it
  if (!in.ok()) return damaged("the labels of a series have another format");
  return head;
}

/// No deleted range is ever read. An iterator of RocksDB 7.8 that heeds them ends without an error if it steps into a
/// file whose beginning is damaged.
rocksdb::ReadOptions reading_before(const rocksdb::Slice& end) {
  rocksdb::ReadOptions o;
  o.iterate_upper_bound = &end;
  o.ignore_range_deletions = true;
  return o;
}

rocksdb::Options options() {
  rocksdb::Options o;
  o.create_if_missing = true;
  o.write_buffer_size = kWriteBufferBytes;
  o.max_write_buffer_number = 2;
  o.target_file_size_base = 8 << 20;
  o.max_bytes_for_level_base = 32 << 20;  // nearly all of this level is rewritten after every few rounds of saving
  o.skip_stats_update_on_db_open = true;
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
  table.block_size = 8 << 10;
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

  Status write(rocksdb::WriteBatch& batch) { return check(db->Write(unlogged, &batch)); }
  /// Greater than any number that a change so far has stored.
  uint64_t new_number() const { return db->GetLatestSequenceNumber() + 1; }
  /// Deletes the files that hold only these keys, without waiting for a compaction.
  Status free_files(const rocksdb::Slice& first, const rocksdb::Slice& end) {
    return check(rocksdb::DeleteFilesInRange(db.get(), db->DefaultColumnFamily(), &first, &end, false));
  }

  /// Empty if there is no such key.
  Result<std::string> get(std::string_view key) const {
    std::string value;
    const rocksdb::Status found = db->Get({}, slice(key), &value);
    if (!found.IsNotFound()) TRY(check(found));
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
      if (rows->key().size() != key_bytes) return damaged("a key has another format");
      TRY(take(rows->key().ToStringView(), rows->value().ToStringView()));
    }
    return check(rows->status());
  }
};

Result<std::unique_ptr<SeriesArchive>> SeriesArchive::open(const std::string& directory, Limits limits,
                                                           const std::function<void()>& progressed) {
  auto database = std::make_unique<Database>();
  database->unlogged.disableWAL = true;
  rocksdb::Options with_listener = options();
  with_listener.listeners.push_back(database->failures);
  TRY(check(open_rocksdb(with_listener, directory, database->db)));
  TRY_ASSIGN(const std::string format, database->get(kFormatKey));
  if (format.empty() && database->db->GetLatestSequenceNumber() == 0) {
    TRY(database->put(kFormatKey, kFormat));
  } else if (format != kFormat && format != kFirstFormat) {
    return damaged("their format is `" + format + "` instead of `" + kFormat + "`");
  }
  std::unique_ptr<SeriesArchive> archive(new SeriesArchive(std::move(database), limits));
  TRY(format == kFirstFormat ? archive->convert(progressed) : archive->load_slices());
  return archive;
}

Status SeriesArchive::load_slices() {
  return db_->each(archive_key(kSlices), kSliceKeyBytes, [&](std::string_view key, std::string_view value) -> Status {
    TRY_ASSIGN(StateReader in, open_value(value));
    slices_.push_back({number_at(key, 1), in.i64(), in.i64(), in.i64(), in.u64()});
    bytes_ += slices_.back().bytes;
    return in.ok() ? Status() : damaged("a slice has another format");
  });
}

/// The old blocks stay until the last step, so after a crash this begins again.
Status SeriesArchive::convert(const std::function<void()>& progressed) {
  rocksdb::WriteBatch earlier_attempt, last_step;
  TRY(check(earlier_attempt.DeleteRange(archive_key(kBlocks), key_after(kBlocks))));
  TRY(db_->each(archive_key(kSlices), kSliceKeyBytes,
                [&](std::string_view key, std::string_view) { return check(earlier_attempt.Delete(slice(key))); }));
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
  TRY(check(last_step.DeleteRange(old_first, old_end)));
  TRY(check(last_step.Put(kFormatKey, kFormat)));
  TRY(db_->write(last_step));
  TRY(check(db_->db->Flush({})));
  return db_->free_files(old_first, old_end);
}

Status SeriesArchive::verify_file(const std::string& path) {
  if (!path.ends_with(".sst")) return {};
  rocksdb::SstFileReader file(options());
  TRY(check(file.Open(path)));
  return check(file.VerifyChecksum());
}

Status SeriesArchive::salvage(const std::string& directory, const std::string& aside,
                              const std::function<std::string(int64_t)>& line,
                              const std::function<void()>& progressed) {
  rocksdb::Options still = options();
  still.disable_auto_compactions = true;  // one that meets the damage would end all writing
  auto database = std::make_unique<Database>();
  TRY(check(open_rocksdb(still, directory, database->db)));
  SeriesArchive archive(std::move(database), {});
  TRY(archive.load_slices());
  std::vector<rocksdb::LiveFileMetaData> files, bad;
  archive.db_->db->GetLiveFilesMetaData(&files);
  int64_t last_ms = 0;
  for (const rocksdb::LiveFileMetaData& file : files) {
    progressed();
    const Status verified = verify_file(directory + file.name);
    if (verified) continue;
    if (verified.code() != ErrorCode::corrupt_message || file.level == 0 || !file.largestkey.starts_with(kBlocks))
      return verified;
    bad.push_back(file);
    for (const Slice& s : archive.slices_)
      if (archive_key(kBlocks, {s.number}) <= file.largestkey) last_ms = std::max(last_ms, s.last_ms);
  }
  if (bad.empty()) return {};
  TRY_ASSIGN(const std::string note, archive.note());
  TRY(archive.put_note(note + line(last_ms)));
  TRY(check(archive.db_->db->Flush({})));
  for (const rocksdb::LiveFileMetaData& file : bad) {
    std::error_code failed;
    std::filesystem::create_directories(aside, failed);
    std::filesystem::copy_file(directory + file.name, aside + file.name, failed);
    if (failed) return Error(ErrorCode::io_error, "series on disk", failed.message());
    TRY(archive.db_->free_files(file.smallestkey, file.largestkey + '\0'));
  }
  return {};
}

void SeriesArchive::remove(const std::string& directory) {
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
}

SeriesArchive::SeriesArchive(std::unique_ptr<Database> db, Limits limits) : db_(std::move(db)), limits_(limits) {}
SeriesArchive::~SeriesArchive() {
  // RocksDB would drop what it has not written yet.
  (void)db_->db->Flush({});
}

Status SeriesArchive::put_head(const Head& head) {
  StateWriter out;
  out.u64(head.source);
  out.count(head.labels.size());
  for (const Label& l : head.labels) {
    out.string(l.name);
    out.string(l.value);
  }
  head.latest.write(out);
  out.u64(head.blocks.number);
  out.i64(head.blocks.first_ms);
  out.i64(head.blocks.last_ms);
  out.u64(std::bit_cast<uint64_t>(head.last_value));
  out.i64(head.first_seen_ms);
  return db_->put(head_key(head.labels), as_string(out.sealed()));
}

Status SeriesArchive::remove_head(const Labels& labels) {
  return check(db_->db->Delete(db_->unlogged, head_key(labels)));
}

Status SeriesArchive::put_block(Extent& series, const SampleBlock& block, int64_t now_ms) {
  const bool begins = slices_.empty() || slices_.back().bytes >= limits_.bytes_max / kSlicesPerLimit ||
                      std::abs(now_ms - slices_.back().opened_ms) >= limits_.retention_ms / kSlicesPerLimit;
  Slice into = begins ? Slice{db_->new_number(), now_ms} : slices_.back();
  const size_t bytes = std::max(block.bytes(), kBlockBytesMin);
  into.first_ms = std::min(into.first_ms, block.first_ms());
  into.last_ms = std::max(into.last_ms, block.last_ms());
  into.bytes += bytes;
  const uint64_t number = series.number == 0 ? db_->new_number() : series.number;

  rocksdb::WriteBatch both;
  StateWriter out;
  block.write(out);
  TRY(check(both.Put(block_key(into.number, number, block.last_ms()), slice(as_string(out.sealed())))));
  out.clear();
  for (const int64_t time_ms : {into.opened_ms, into.first_ms, into.last_ms}) out.i64(time_ms);
  out.u64(into.bytes);
  TRY(check(both.Put(archive_key(kSlices, {into.number}), slice(as_string(out.sealed())))));
  TRY(db_->write(both));

  (begins ? slices_.emplace_back() : slices_.back()) = into;
  bytes_ += bytes;
  series = {number, std::min(series.first_ms, block.first_ms()), block.last_ms()};
  return {};
}

Status SeriesArchive::remove_blocks(Extent& series, int64_t from_ms) {
  const std::string end = key_after(kBlocks);
  const rocksdb::Slice upper(end);
  const std::unique_ptr<rocksdb::Iterator> rows(db_->db->NewIterator(reading_before(upper)));
  rocksdb::WriteBatch removals;
  int64_t last_ms = INT64_MIN;
  for (const Slice& s : slices_) {
    const std::string own = archive_key(kBlocks, {s.number, series.number});
    for (rows->Seek(own); rows->Valid() && rows->key().starts_with(own); rows->Next()) {
      if (rows->key().size() != kBlockKeyBytes) return damaged("a key has another format");
      if (const int64_t block_ms = last_ms_of(rows->key().ToStringView()); block_ms < from_ms)
        last_ms = std::max(last_ms, block_ms);
      else
        TRY(check(removals.Delete(rows->key())));
    }
    TRY(check(rows->status()));
  }
  TRY(db_->write(removals));
  series = last_ms == INT64_MIN ? Extent() : Extent{series.number, series.first_ms, last_ms};
  return {};
}

Result<int64_t> SeriesArchive::trim(int64_t now_ms) {
  // A slice with samples from a clock that was ahead is at least as old as the next one. If several lie ahead, it
  // may be this clock that is behind, so they stay.
  const auto oldest_is_too_old = [&] {
    const bool next_dates_it = slices_.size() > 1 && lies_ahead(slices_[0].last_ms, now_ms);
    return slices_[next_dates_it ? 1 : 0].last_ms < now_ms - limits_.retention_ms;
  };
  int64_t last_ms = INT64_MIN;
  while (!slices_.empty() && (bytes_ > limits_.bytes_max || oldest_is_too_old())) {
    const Slice oldest = slices_[0];
    const std::string first = archive_key(kFirstFormatBlocks), end = archive_key(kBlocks, {oldest.number + 1});
    TRY(db_->free_files(first, end));  // first, because a full disk takes no writes
    rocksdb::WriteBatch both;
    TRY(check(both.Delete(archive_key(kSlices, {oldest.number}))));
    TRY(check(both.DeleteRange(first, end)));
    TRY(db_->write(both));
    slices_.erase(slices_.begin());
    bytes_ -= oldest.bytes;
    last_ms = std::max(last_ms, oldest.last_ms);
  }
  return last_ms;
}

Status SeriesArchive::put_note(const std::string& note) {
  TRY(db_->put(kNoteKey, note));
  rocksdb::FlushOptions soon;
  soon.wait = false;
  return check(db_->db->Flush(soon));
}

Status SeriesArchive::written() const { return db_->failures->last(); }

Status SeriesArchive::link_into(const std::string& directory) {
  rocksdb::Checkpoint* made = nullptr;
  TRY(check(rocksdb::Checkpoint::Create(db_->db.get(), &made)));
  return check(std::unique_ptr<rocksdb::Checkpoint>(made)->CreateCheckpoint(directory));
}

int64_t SeriesArchive::first_ms() const {
  return slices_.empty() ? INT64_MAX : std::ranges::min(slices_, {}, &Slice::first_ms).first_ms;
}

Result<std::string> SeriesArchive::note() const { return db_->get(kNoteKey); }

Status SeriesArchive::each_head(const std::function<void(Head)>& take) const {
  return db_->each(archive_key(kHeads), kHeadKeyBytes, [&](std::string_view, std::string_view value) -> Status {
    TRY_ASSIGN(Head head, read_head(value));
    take(std::move(head));
    return {};
  });
}

Status SeriesArchive::read(const Extent& series, const SampleTimes& times, int64_t from_ms,
                           const std::function<bool(SampleBlock)>& take) const {
  from_ms = times.first_from(std::max(from_ms, series.first_ms));
  if (from_ms > series.last_ms) return {};
  const std::string end = key_after(kBlocks);
  const rocksdb::Slice upper(end);
  const std::unique_ptr<rocksdb::Iterator> rows(db_->db->NewIterator(reading_before(upper)));
  for (const Slice& s : slices_) {
    if (times.first_from(std::max(from_ms, s.first_ms)) > std::min(s.last_ms, series.last_ms)) continue;
    const std::string own = archive_key(kBlocks, {s.number, series.number});
    for (rows->Seek(block_key(s.number, series.number, from_ms)); rows->Valid() && rows->key().starts_with(own);
         rows->Next()) {
      if (rows->key().size() != kBlockKeyBytes) return damaged("a key has another format");
      if (last_ms_of(rows->key().ToStringView()) < from_ms) continue;
      TRY_ASSIGN(SampleBlock block, read_block(rows->value().ToStringView()));
      const bool wanted = times.first_from(std::max(from_ms, block.first_ms())) <= block.last_ms();
      from_ms = times.first_from(block.last_ms() + 1);
      if ((wanted && !take(std::move(block))) || from_ms > series.last_ms) return {};
    }
    TRY(check(rows->status()));
  }
  return {};
}

Status SeriesArchive::each_block(int64_t from_ms, const std::function<void(uint64_t, SampleBlock)>& take) const {
  const auto first = std::ranges::find_if(slices_, [&](const Slice& s) { return s.last_ms >= from_ms; });
  if (first == slices_.end()) return {};
  return db_->each(archive_key(kBlocks, {first->number}), kBlockKeyBytes,
                   [&](std::string_view key, std::string_view value) -> Status {
                     if (last_ms_of(key) < from_ms) return {};
                     TRY_ASSIGN(SampleBlock block, read_block(value));
                     take(number_at(key, 9), std::move(block));
                     return {};
                   });
}

}  // namespace weir::processor
