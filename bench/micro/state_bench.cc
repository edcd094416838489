// A state that is larger than its memory: counts records by key, in RocksDB or in memory. Not Google Benchmark: prints
// rates, the cost of checkpoints and of a restore, and memory.
//   weir_bench_state [KEYS] [rocksdb|hashmap] [DIR]       10,000,000 keys in RocksDB, under /tmp
#include <time.h>

#include <cstdio>
#include <fstream>
#include <memory>
#include <string>

#include "base/util/rng.h"
#include "base/wire/record_batch.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"
#include "processor/state/checkpoint_parts.h"

namespace weir::processor {
namespace {

/// Seconds of CPU time, RocksDB's threads included: other load on the machine does not matter.
double now() {
  timespec t;
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) / 1e9;
}

double mib(int64_t bytes) { return static_cast<double>(bytes) / (1 << 20); }

/// Of this process now, without pages of files.
double memory_mib() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);)
    if (line.starts_with("RssAnon:")) return std::stod(line.substr(8)) / 1024;
  return 0;
}

struct Checkpoint {
  Buffer last;
  PartList parts;
  int64_t bytes = 0;  // that the last one did not have
};

class Bench {
 public:
  Bench(const std::string& backend, std::string dir) : dir_(std::move(dir)) {
    auto job = compile("SET 'state.backend.type' = '" + backend +
                       "'; CREATE TABLE i (k BIGINT, v BIGINT) WITH ('connector'='kafka','topic'='i','format'='json');"
                       "CREATE TABLE o (k BIGINT, n BIGINT, s BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH "
                       "('connector'='upsert-kafka','topic'='o','key.format'='json','value.format'='json');"
                       "INSERT INTO o SELECT k, COUNT(*), SUM(v) FROM i GROUP BY k;");
    if (!job) throw std::runtime_error(job.error().message());
    job_ = std::make_shared<const CompiledJob>(std::move(*job));
    on_disk_ = backend == "rocksdb";
    core_ = make_core();
    if (disk_ && !disk_->open()) throw std::runtime_error(disk_->status().error().message());
    core_->set_partitions(0, {PartitionProgress{}});
  }

  /// Records of keys that `pick` chooses; prints the rate and the largest memory.
  template <class Pick>
  void feed(const char* what, int64_t records, const Pick& pick) {
    double spent = 0, most = 0;
    for (int64_t done = 0; done < records;) {
      wire::RecordBatchBuilder b({.base_offset = offset_});
      for (int i = 0; i < 5000 && done < records; ++i, ++done, ++offset_)
        b.append(0, std::nullopt,
                 as_bytes("{\"k\":" + std::to_string(pick(done)) + ",\"v\":" + std::to_string(done % 100) + "}"));
      Buffer batch = b.build();
      double from = now();
      if (Status s = core_->add_batches(0, 0, batch); !s) throw std::runtime_error(s.error().message());
      core_->take_output();
      spent += now() - from;
      if (done % 500'000 == 0) most = std::max(most, memory_mib());
    }
    std::printf("%-22s %8.0f records per CPU second, at most %.0f MiB\n", what, static_cast<double>(records) / spent,
                std::max(most, memory_mib()));
  }

  void checkpoint(const char* what) {
    double from = now();
    NewParts parts(last_.parts, next_id_);
    last_.last = core_->checkpoint(&parts);
    if (disk_)
      for (const DiskState::File& f : disk_->freeze())
        parts.take_file(f.name, f.bytes, f.never_changes,
                        [this, f](uint64_t at, size_t n) { return disk_->read_frozen(f.name, at, n); });
    double stopped = now() - from;
    last_.bytes = 0;
    for (const NewParts::Part& p : parts.missing) {
      auto bytes = p.read();
      if (!bytes) throw std::runtime_error(bytes.error().message());
      last_.bytes += static_cast<int64_t>(bytes->size());
      stored_[p.id] = write(*bytes);
    }
    last_.parts = std::move(parts.list);
    std::printf("%-22s %8.1f MiB, %.2f s of CPU before the job goes on, %.2f s in all\n", what, mib(last_.bytes),
                stopped, now() - from);
  }

  void restore() {
    core_.reset();
    disk_.reset();
    double from = now();
    core_ = make_core();
    for (const PartList::File& f : last_.parts.files)
      for (const PartRef& p : f.parts)
        if (!disk_->restore_file(f.name, *unpack_part(p, read(p.id)))) throw std::runtime_error("restore");
    if (disk_ && !disk_->open()) throw std::runtime_error("open");
    std::vector<Buffer> stored;
    for (const PartRef& p : last_.parts.state) stored.push_back(read(p.id));
    StoredParts parts(last_.parts.state, std::move(stored));
    if (Status s = core_->restore(last_.last, &parts); !s) throw std::runtime_error(s.error().message());
    std::printf("%-22s %8.2f s of CPU, %ld groups\n", "restore", now() - from,
                static_cast<long>(core_->stats().groups));
  }

 private:
  std::unique_ptr<JobCore> make_core() {
    if (on_disk_) disk_ = make_rocks_state(dir_ + "/weir-bench-state-" + std::to_string(++disks_));
    return std::make_unique<JobCore>(job_, JobCoreOptions{.state_bytes_max = int64_t{8} << 30, .disk = disk_});
  }
  /// The store is a file, so that it needs no memory here.
  std::pair<int64_t, size_t> write(const Buffer& bytes) {
    store_.seekp(0, std::ios::end);
    std::pair<int64_t, size_t> at(store_.tellp(), bytes.size());
    store_.write(reinterpret_cast<const char*>(bytes.data()), static_cast<std::streamsize>(bytes.size()));
    return at;
  }
  Buffer read(uint64_t id) {
    auto [at, size] = stored_.at(id);
    Buffer out = Buffer::allocate(size);
    store_.seekg(at);
    store_.read(reinterpret_cast<char*>(out.data()), static_cast<std::streamsize>(size));
    return out;
  }

  std::string dir_;
  std::shared_ptr<const CompiledJob> job_;
  bool on_disk_ = false;
  int disks_ = 0;
  std::shared_ptr<DiskState> disk_;
  std::unique_ptr<JobCore> core_;
  Offset offset_ = 0;
  uint64_t next_id_ = 0;
  Checkpoint last_;
  std::map<uint64_t, std::pair<int64_t, size_t>> stored_;
  std::fstream store_{dir_ + "/weir-bench-state", std::ios::in | std::ios::out | std::ios::binary | std::ios::trunc};
};

}  // namespace
}  // namespace weir::processor

int main(int argc, char** argv) {
  int64_t keys = argc > 1 ? std::stoll(argv[1]) : 10'000'000;
  std::string backend = argc > 2 ? argv[2] : "rocksdb", dir = argc > 3 ? argv[3] : "/tmp";
  weir::processor::Bench bench(backend, dir);
  weir::SplitMix64 random(1);
  auto any = [&](int64_t) { return static_cast<int64_t>(random.below(static_cast<uint64_t>(keys))); };
  // Every key once, in no order.
  bench.feed("new keys", keys, [&](int64_t i) { return i * 7'368'787 % keys; });
  bench.checkpoint("first checkpoint");
  bench.feed("any keys", keys / 10, any);
  bench.checkpoint("a tenth later");
  bench.feed("1,000 hot keys", keys / 2, [&](int64_t) { return static_cast<int64_t>(random.below(1000)); });
  bench.checkpoint("after hot keys");
  bench.restore();
  bench.feed("any keys", keys / 100, any);
  std::remove((dir + "/weir-bench-state").c_str());
}
