#include "processor/monitor/series/series_archive.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/cluster/time_marks.h"
#include "base/util/codec.h"
#include "base/util/rocks_open.h"
#include "processor/monitor/series/archive_database.h"

namespace weir::processor {
namespace {

/// A slice takes this part of each limit. A query seeks each of its series in each slice.
constexpr int kSlicesPerLimit = 16;
constexpr size_t kBlockBytesMin = 64;  // for its key and header
constexpr size_t kWriteBufferBytes = 4 << 20, kCacheBytes = 4 << 20;

uint64_t number_at(std::string_view key, size_t at) {
  uint64_t out = 0;
  for (size_t i = at; i < at + 8; ++i) out = out << 8 | static_cast<uint8_t>(key[i]);
  return out;
}

/// By slice first: what is old lies in few files, which are deleted as a whole.
std::string block_key(uint64_t slice, uint64_t series, int64_t last_ms) {
  return archive_key(kBlocks, {slice, series, static_cast<uint64_t>(std::max<int64_t>(last_ms, 0))});
}
int64_t last_ms_of(std::string_view block_key) { return static_cast<int64_t>(number_at(block_key, 17)); }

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
  if (!in.ok()) return damaged_archive("the labels of a series have another format");
  return head;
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

Result<std::unique_ptr<SeriesArchive>> SeriesArchive::open(const std::string& directory, Limits limits,
                                                           const std::function<void()>& progressed) {
  auto database = std::make_unique<Database>();
  database->unlogged.disableWAL = true;
  rocksdb::Options with_listener = options();
  with_listener.listeners.push_back(database->failures);
  TRY(archive_status(open_rocksdb(with_listener, directory, database->db)));
  TRY_ASSIGN(const std::string format, database->get(kArchiveFormatKey));
  if (format.empty() && database->db->GetLatestSequenceNumber() == 0) {
    TRY(database->put(kArchiveFormatKey, kArchiveFormat));
  } else if (format != kArchiveFormat && format != kFirstArchiveFormat) {
    return damaged_archive("their format is `" + format + "` instead of `" + kArchiveFormat + "`");
  }
  std::unique_ptr<SeriesArchive> archive(new SeriesArchive(std::move(database), limits));
  TRY(format == kFirstArchiveFormat ? archive->convert(progressed) : archive->load_slices());
  return archive;
}

Status SeriesArchive::load_slices() {
  return db_->each(archive_key(kSlices), kSliceKeyBytes, [&](std::string_view key, std::string_view value) -> Status {
    TRY_ASSIGN(StateReader in, open_value(value));
    slices_.push_back({number_at(key, 1), in.i64(), in.i64(), in.i64(), in.u64()});
    bytes_ += slices_.back().bytes;
    return in.ok() ? Status() : damaged_archive("a slice has another format");
  });
}

Status SeriesArchive::verify_file(const std::string& path) {
  if (!path.ends_with(".sst")) return {};
  rocksdb::SstFileReader file(options());
  TRY(archive_status(file.Open(path)));
  return archive_status(file.VerifyChecksum());
}

Status SeriesArchive::salvage(const std::string& directory, const std::string& aside,
                              const std::function<std::string(int64_t)>& line,
                              const std::function<void()>& progressed) {
  rocksdb::Options still = options();
  still.disable_auto_compactions = true;  // one that meets the damage would end all writing
  auto database = std::make_unique<Database>();
  TRY(archive_status(open_rocksdb(still, directory, database->db)));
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
  TRY(archive_status(archive.db_->db->Flush({})));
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
  return archive_status(db_->db->Delete(db_->unlogged, head_key(labels)));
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
  TRY(archive_status(both.Put(block_key(into.number, number, block.last_ms()), as_string(out.sealed()))));
  out.clear();
  for (const int64_t time_ms : {into.opened_ms, into.first_ms, into.last_ms}) out.i64(time_ms);
  out.u64(into.bytes);
  TRY(archive_status(both.Put(archive_key(kSlices, {into.number}), as_string(out.sealed()))));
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
      if (rows->key().size() != kBlockKeyBytes) return damaged_archive("a key has another format");
      if (const int64_t block_ms = last_ms_of(rows->key().ToStringView()); block_ms < from_ms)
        last_ms = std::max(last_ms, block_ms);
      else
        TRY(archive_status(removals.Delete(rows->key())));
    }
    TRY(archive_status(rows->status()));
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
    TRY(archive_status(both.Delete(archive_key(kSlices, {oldest.number}))));
    TRY(archive_status(both.DeleteRange(first, end)));
    TRY(db_->write(both));
    slices_.erase(slices_.begin());
    bytes_ -= oldest.bytes;
    last_ms = std::max(last_ms, oldest.last_ms);
  }
  return last_ms;
}

Status SeriesArchive::put_note(const std::string& note) {
  TRY(db_->put(kArchiveNoteKey, note));
  rocksdb::FlushOptions soon;
  soon.wait = false;
  return archive_status(db_->db->Flush(soon));
}

Status SeriesArchive::written() const { return db_->failures->last(); }

Status SeriesArchive::link_into(const std::string& directory) {
  rocksdb::Checkpoint* made = nullptr;
  TRY(archive_status(rocksdb::Checkpoint::Create(db_->db.get(), &made)));
  return archive_status(std::unique_ptr<rocksdb::Checkpoint>(made)->CreateCheckpoint(directory));
}

int64_t SeriesArchive::first_ms() const {
  return slices_.empty() ? INT64_MAX : std::ranges::min(slices_, {}, &Slice::first_ms).first_ms;
}

Result<std::string> SeriesArchive::note() const { return db_->get(kArchiveNoteKey); }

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
      if (rows->key().size() != kBlockKeyBytes) return damaged_archive("a key has another format");
      if (last_ms_of(rows->key().ToStringView()) < from_ms) continue;
      TRY_ASSIGN(SampleBlock block, read_block(rows->value().ToStringView()));
      const bool wanted = times.first_from(std::max(from_ms, block.first_ms())) <= block.last_ms();
      from_ms = times.first_from(block.last_ms() + 1);
      if ((wanted && !take(std::move(block))) || from_ms > series.last_ms) return {};
    }
    TRY(archive_status(rows->status()));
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
