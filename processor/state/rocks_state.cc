#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/checkpoint.h>

#include <algorithm>
#include <atomic>
#include <filesystem>

#include "base/service/fault_scope.h"
#include "base/util/check.h"
#include "base/util/contain.h"
#include "base/util/memory_account.h"
#include "base/util/rocks_open.h"
#include "processor/state/disk_state.h"

namespace weir::processor {

std::string DiskState::table_prefix(uint64_t table) {
  std::string out(8, '\0');
  for (int i = 0; i < 8; ++i) out[static_cast<size_t>(i)] = static_cast<char>(table >> (56 - 8 * i));
  return out;
}

namespace {

constexpr size_t kBatchBytes = 256 << 10;

rocksdb::Slice slice(std::string_view s) { return {s.data(), s.size()}; }

/// Runs a database's flushes and compactions, on RocksDB's threads, as work for the job that created it.
///
/// RocksDB does not survive an exception: from then on, calls may wait for work that will never end, and so does its
/// destructor. Such a database is `broken`. It is neither used nor closed, and keeps its memory.
class ContainedEnv final : public rocksdb::EnvWrapper, public std::enable_shared_from_this<ContainedEnv> {
 public:
  ContainedEnv() : EnvWrapper(rocksdb::Env::Default()) {}

  void Schedule(void (*function)(void*), void* argument, Priority priority, void*, void (*)(void*)) override {
    auto task = std::make_unique<Task>(Task{shared_from_this(), function, argument});
    ++tasks_;
    target()->Schedule(run, task.release(), priority);  // without a tag, so that it is never taken back
  }
  /// Ends the background work. False: the database must not be closed.
  bool stop() {
    if (!broken) rocksdb::CancelAllBackgroundWork(db, false);
    for (int left = tasks_; left > 0 && !broken; left = tasks_) tasks_.wait(left);
    if (broken) kept_ = shared_from_this();  // the database goes on referring to it
    return !broken;
  }

  std::atomic<rocksdb::DB*> db = nullptr;
  std::atomic<bool> broken = false;

 private:
  struct Task {
    std::shared_ptr<ContainedEnv> env;
    void (*function)(void*);
    void* argument;
  };
  static void run(void* scheduled) {
    const std::unique_ptr<Task> task(static_cast<Task*>(scheduled));
    ContainedEnv& env = *task->env;
    bool done = false;
    try {
      const auto work = [&] {
        const WithoutMemoryAccount never_refused;
        task->function(task->argument);
        done = true;
      };
      env.subject_ ? static_cast<void>(env.subject_->attempt(work)) : work();
    } catch (...) {
      done = false;
    }
    if (!done) env.broken = true;
    if (!done && env.db) rocksdb::CancelAllBackgroundWork(env.db, false);  // wakes the job's thread
    --env.tasks_;
    env.tasks_.notify_all();
  }

  const std::shared_ptr<service::FaultScope> subject_ = service::FaultScope::current();
  std::atomic<int> tasks_ = 0;
  std::shared_ptr<ContainedEnv> kept_;
};

class TableCursor final : public DiskState::Cursor {
 public:
  TableCursor(rocksdb::DB& db, uint64_t table, Status& status)
      : end_(DiskState::table_prefix(table + 1)), end_slice_(end_), status_(status) {
    const WithoutMemoryAccount never_refused;
    rocksdb::ReadOptions options;
    options.iterate_upper_bound = &end_slice_;
    options.readahead_size = 1 << 20;
    options.fill_cache = false;
    rows_.reset(db.NewIterator(options));
    rows_->Seek(DiskState::table_prefix(table));
    check();
  }
  bool at_end() const override { return !rows_->Valid(); }
  std::string_view key() const override { return rows_->key().ToStringView(); }
  std::string_view value() const override { return rows_->value().ToStringView(); }
  void next() override {
    const WithoutMemoryAccount never_refused;
    rows_->Next();
    check();
  }

 private:
  void check() {
    if (!rows_->Valid() && !rows_->status().ok() && status_.ok())
      status_ = Error(ErrorCode::io_error, "job", "its state cannot be read from disk: " + rows_->status().ToString());
  }

  std::string end_;
  rocksdb::Slice end_slice_;
  Status& status_;
  std::unique_ptr<rocksdb::Iterator> rows_;
};

class RocksState final : public DiskState {
 public:
  RocksState(const std::string& directory, size_t memory_bytes)
      : directory_(directory), files_(directory + "/db"), frozen_(directory + "/frozen"), memory_bytes_(memory_bytes) {}
  ~RocksState() override {
    if (db_ && env_->stop()) delete db_;
    (void)contain("job", [this] {
      std::error_code ignored;
      std::filesystem::remove_all(directory_, ignored);
      return Status();
    });
  }

  Status restore_file(const std::string& name, ConstBytes bytes) override {
    CHECK(!db_, "files come before open()");
    TRY(make_directory());
    if (name.find('/') != std::string::npos) return Error(ErrorCode::malformed, "checkpoint", "the name of a file");
    auto* env = rocksdb::Env::Default();
    if (writing_name_ != name) {
      TRY(finish_file());
      TRY(check(env->NewWritableFile(files_ + "/" + name, &writing_, {})));
      writing_name_ = name;
    }
    return check(writing_->Append(slice(as_string(bytes))));
  }

  Status open() override {
    TRY(make_directory());
    TRY(finish_file());
    std::unique_ptr<rocksdb::DB> opened;
    call([&] { return open_rocksdb(options(), files_, opened); });
    db_ = opened.release();
    env_->db = db_;
    return status_;
  }

  const Status& status() const override { return status_; }
  void fail(const std::string& why) override {
    if (status_) status_ = Error(ErrorCode::corrupt_message, "job", "its state on disk is damaged: " + why);
  }

  bool get(std::string_view key, std::string& value) override {
    flush_batch();
    rocksdb::Status found;
    const bool read = call([&] {
      found = db_->Get({}, slice(key), &value);
      return found.IsNotFound() ? rocksdb::Status() : found;
    });
    return read && found.ok();
  }

  void put(std::string_view key, std::string_view value) override {
    if (!status_) return;
    (void)batch_.Put(slice(key), slice(value));
    if (batch_.GetDataSize() >= kBatchBytes) flush_batch();
  }

  void drop_table(uint64_t table) override {
    flush_batch();
    const std::string from = table_prefix(table), to = table_prefix(table + 1);
    rocksdb::Slice first(from), last(to);
    // Whole files go at once; the rest is marked.
    call([&] { return rocksdb::DeleteFilesInRange(db_, db_->DefaultColumnFamily(), &first, &last, false); });
    call([&] { return db_->DeleteRange(unlogged(), db_->DefaultColumnFamily(), first, last); });
  }

  std::unique_ptr<Cursor> scan(uint64_t table) override {
    flush_batch();
    return std::make_unique<TableCursor>(*db_, table, status_);
  }

  std::vector<File> freeze() override {
    flush_batch();
    std::vector<File> out;
    std::error_code ignored;
    std::filesystem::remove_all(frozen_, ignored);
    if (!call([&] { return db_->Flush({}); })) return out;
    rocksdb::Checkpoint* made = nullptr;
    if (!check(rocksdb::Checkpoint::Create(db_, &made))) return out;
    std::unique_ptr<rocksdb::Checkpoint> checkpoint(made);
    if (!call([&] { return checkpoint->CreateCheckpoint(frozen_); })) return out;
    std::vector<rocksdb::Env::FileAttributes> files;
    if (!check(rocksdb::Env::Default()->GetChildrenFileAttributes(frozen_, &files))) return out;
    for (const auto& f : files)
      if (f.size_bytes > 0) out.push_back({f.name, f.size_bytes, f.name.ends_with(".sst")});
    std::sort(out.begin(), out.end(), [](const File& a, const File& b) { return a.name < b.name; });
    return out;
  }

  Result<Buffer> read_frozen(const std::string& name, uint64_t at, size_t bytes) override {
    std::unique_ptr<rocksdb::RandomAccessFile> file;
    TRY(check(rocksdb::Env::Default()->NewRandomAccessFile(frozen_ + "/" + name, &file, {})));
    Buffer out = Buffer::allocate(bytes);
    rocksdb::Slice read;
    TRY(check(file->Read(at, bytes, &read, reinterpret_cast<char*>(out.data()))));
    if (read.size() != bytes) return Error(ErrorCode::io_error, "job", "a file of its state is too short: " + name);
    if (read.data() != reinterpret_cast<char*>(out.data())) std::copy_n(read.data(), bytes, out.data());
    return out;
  }

 private:
  static rocksdb::WriteOptions unlogged() {
    rocksdb::WriteOptions o;
    o.disableWAL = true;
    return o;
  }

  /// A quarter of the memory for each of the write buffers, of which two may be full at a time, and the rest for what
  /// is read: blocks, their indexes and Bloom filters.
  rocksdb::Options options() const {
    rocksdb::Options o;
    o.env = env_.get();
    o.create_if_missing = true;
    o.write_buffer_size = memory_bytes_ / 4;
    o.max_write_buffer_number = 2;
    o.allow_concurrent_memtable_write = false;  // without it, a key that follows the last one is found at once
    o.memtable_prefix_bloom_size_ratio = 0.05;
    o.memtable_whole_key_filtering = true;
    o.target_file_size_base = 16 << 20;
    o.max_bytes_for_level_base = 64 << 20;
    o.level_compaction_dynamic_level_bytes = true;
    o.compression = rocksdb::kLZ4Compression;
    o.max_open_files = 256;
    o.max_manifest_file_size = 1 << 20;
    o.keep_log_file_num = 1;
    o.info_log_level = rocksdb::ERROR_LEVEL;
    o.stats_dump_period_sec = 0;
    o.avoid_flush_during_shutdown = true;
    rocksdb::BlockBasedTableOptions table;
    // One thread reads, so the cache needs no shards, which would be smaller than the filter of a file: that would then
    // be read anew for every key. Of a state with more filters than memory, only the parts in use are kept.
    table.block_cache = rocksdb::NewLRUCache(memory_bytes_ / 2, /*num_shard_bits=*/0);
    table.cache_index_and_filter_blocks = true;
    table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
    table.partition_filters = true;
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
    table.block_size = 8 << 10;
    table.format_version = 5;
    o.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    return o;
  }

  Status make_directory() {
    if (std::exchange(made_, true)) return {};
    std::error_code failed;
    std::filesystem::remove_all(directory_, failed);
    if (!failed) std::filesystem::create_directories(files_, failed);
    if (failed && status_)
      status_ = Error(ErrorCode::io_error, "job", "no directory for its state: " + failed.message());
    return status_;
  }

  Status finish_file() {
    if (!writing_) return {};
    Status closed = check(writing_->Close());
    writing_.reset();
    return closed;
  }

  void flush_batch() {
    if (batch_.Count() == 0) return;
    call([&] { return db_->Write(unlogged(), &batch_); });
    batch_.Clear();
  }

  /// Calls the database unless it has failed. Throws nothing, since the destructors of operators drop their tables.
  template <class Call>
  bool call(const Call& database) {
    if (!status_) return false;
    const WithoutMemoryAccount never_refused;
    try {
      const rocksdb::Status done = env_->broken ? rocksdb::Status() : database();
      if (!env_->broken) return check(done).ok();
    } catch (const std::exception&) {
      env_->broken = true;
    }
    status_ = std::move(broken_);
    return false;
  }

  Status check(const rocksdb::Status& done) {
    if (done.ok()) return {};
    if (status_)
      status_ = Error(done.IsNoSpace() ? ErrorCode::no_space : ErrorCode::io_error, "job",
                      "its state cannot be kept on disk: " + done.ToString());
    return status_;
  }

  std::string directory_, files_, frozen_;
  size_t memory_bytes_;
  bool made_ = false;
  Status status_;
  std::string writing_name_;
  std::unique_ptr<rocksdb::WritableFile> writing_;
  const std::shared_ptr<ContainedEnv> env_ = std::make_shared<ContainedEnv>();
  rocksdb::DB* db_ = nullptr;
  Status broken_ = Error(ErrorCode::unknown_server_error, "job",  // made while there is memory
                         "RocksDB, which keeps its state on disk, ran out of memory or had an internal error; resume "
                         "the job, and give the node more memory if that happens again");
  rocksdb::WriteBatch batch_;
};

}  // namespace

std::vector<std::string> find_rocks_states(const std::string& directory) {
  std::vector<std::string> out;
  std::error_code failed;
  for (std::filesystem::directory_iterator it(directory, failed), end; !failed && it != end; it.increment(failed))
    out.push_back(it->path());
  return out;
}

void remove_rocks_states(const std::vector<std::string>& states) {
  std::error_code ignored;
  for (const std::string& state : states) std::filesystem::remove_all(state, ignored);
}

std::shared_ptr<DiskState> make_rocks_state(const std::string& directory, size_t memory_bytes) {
  return std::make_shared<RocksState>(directory, memory_bytes);
}

}  // namespace weir::processor
