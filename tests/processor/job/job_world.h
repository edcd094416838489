#pragma once
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/cluster/node_clock.h"
#include "base/io/task_queue.h"
#include "base/io/timer_queue.h"
#include "base/util/check.h"
#include "base/util/lifetime.h"
#include "base/wire/record_batch.h"
#include "processor/job/job_runner.h"
#include "processor/sql/binders/binder.h"

/// What the tests of JobRunner share: topics and checkpoints in memory, and hosts that come and go.
namespace weir::processor {

/// A runtime whose time the test moves.
class ManualRuntime : public io::Runtime {
 public:
  io::Disk& disk() override { abort(); }
  io::Net& net() override { abort(); }
  Random& random() override { return random_; }
  MonoTime now() const override { return now_; }
  WallMillis wall_now() const override { return clock_.now(); }
  NodeClock& clock() const override { return clock_; }
  void defer(std::function<void()> task) override { tasks_.add(std::move(task)); }
  void post(std::function<void()> task) override { tasks_.add(std::move(task)); }
  void arm(io::Timer& timer, MonoTime due) override { timers_.arm(timer, due, now_, *this); }
  void disarm(io::Timer& timer) override { timers_.disarm(timer); }
  void run() override {}
  void stop() override {}
  void note(const char*) override {}
  uint64_t stalls() const override { return 0; }
  std::string_view backend() const override { return "manual"; }

  /// The wall clock moves by this much whenever it is read, as if all work were slow.
  int64_t ms_per_call = 0;
  void step_wall(Duration by) { wall_ms_ += by / 1ms; }

  /// One round of tasks.
  bool turn() {
    if (tasks_.empty()) return false;
    tasks_.run_batch();
    return true;
  }
  void settle() {
    while (turn()) {
    }
  }
  void advance(Duration d) {
    now_ = now_ + d;
    fire_timers();
    settle();
  }
  void fire_timers() { timers_.fire_due(now_); }

 private:
  SplitMix64 random_{1};
  MonoTime now_;
  WallMillis wall_ms_ = 1'700'000'000'000;  // at the beginning
  mutable NodeClock clock_{[this] {
    const int64_t steady_ms = now_.ns / 1'000'000;
    return NodeClock::Reading{(wall_ms_ += ms_per_call) + steady_ms, steady_ms};
  }};
  io::TaskQueue tasks_;
  io::TimerQueue timers_;
};

inline std::string record(int64_t ts, int64_t key = 1, int64_t v = 1) {
  return "{\"ts\":" + std::to_string(ts) + ",\"k\":\"k" + std::to_string(key) + "\",\"v\":" + std::to_string(v) + "}";
}

inline std::shared_ptr<const CompiledJob> compile_job(const std::string& script) {
  auto r = compile(script);
  CHECK(r.ok(), r.ok() ? "" : r.error().message().c_str());
  return std::make_shared<const CompiledJob>(std::move(*r));
}

/// Statements that count the records of `in` by key, in windows of 10 s, to `out`.
inline std::string counting(const std::string& in, const std::string& out, const std::string& options = "") {
  return "CREATE TABLE t_" + in +
         " (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '1' SECOND)"
         " WITH ('connector'='kafka','topic'='" +
         in + "','format'='json'" + options + ");CREATE TABLE t_" + out +
         " (window_end TIMESTAMP(3), k STRING, n BIGINT, d DOUBLE) WITH ('connector'='kafka','topic'='" + out +
         "','format'='json');INSERT INTO t_" + out +
         " SELECT window_end, k, COUNT(*), SUM(CAST(v AS DOUBLE) / 7) FROM TABLE(TUMBLE(TABLE t_" + in +
         ", DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY window_start, window_end, k;";
}

inline std::shared_ptr<const CompiledJob> job(const std::string& options = "") {
  return compile_job(counting("in", "out", options));
}

struct Process;

/// A job, and the topics that outlive its hosts: inputs by offset, outputs with sequences, checkpoints. Answers come in
/// later turns.
struct World {
  explicit World(std::vector<std::vector<std::string>> in = {}, const std::string& options = "");
  ~World();

  /// Starts the job's next host; the one before it dies with everything that was on its way.
  JobRunner& start(JobRunnerOptions options = {});
  void crash();
  /// Appends records to a partition of `in`; the host gets them at once.
  void arrive(const std::vector<std::string>& records, size_t partition = 0);
  void wake();
  JobInfo info() const;
  int64_t rows_in() const { return info().stats.rows_in; }
  /// The rows of `out`, sorted.
  std::vector<std::string> rows() const;
  /// The same without the aggregates: windows and keys.
  std::vector<std::string> results() const;
  /// Their sequences, sorted: 1, 2, 3 … if each is there once.
  std::vector<int64_t> sequences() const;

  struct Written {
    std::string header, value;
    int64_t sequence, window_end_ms;
    uint64_t key_hash;
    int64_t lane;
    std::vector<RecordHeader> headers{};
    std::optional<std::string> key{};
  };
  ManualRuntime runtime;
  std::shared_ptr<const CompiledJob> compiled;
  SplitMix64 random{1};
  std::map<std::string, std::vector<std::vector<std::string>>> inputs;
  std::map<std::string, std::vector<std::vector<Written>>> outputs;
  std::map<std::string, uint64_t> ids;                                 // of topics; one more when a topic is recreated
  Offset log_start = 0;                                                // of all inputs
  WallMillis first_timestamp = 0;                                      // of the records, which are 10 ms apart
  std::map<std::pair<PartitionId, size_t>, WallMillis> timestamps;     // of those that are not
  std::map<std::pair<std::string, PartitionId>, size_t> transactions;  // where an open one begins
  std::map<std::string, Buffer> checkpoints;
  std::map<uint64_t, Buffer> parts;  // of the checkpoints
  size_t parts_until_crash = SIZE_MAX;
  std::map<std::string, StoredSavepoint> savepoints;
  int writer_epoch = 0;
  size_t batch_rows = 10;
  int64_t appends = 0, checkpoint_writes = 0;
  ErrorCode next_fetch_error = ErrorCode::none;
  ErrorCode append_error = ErrorCode::none;
  ErrorCode next_checkpoint_error = ErrorCode::none;
  Offset timestamp_offset = -1;  // of any time in any partition
  bool senseless_scans = false;  // leaders give rows that do not fit the job
  bool in_files = false;         // the job reads records by itself
  int failing_reads = 0;         // so many of these reads fail
  int stale_describes = 0;       // answers of describe() that will be about an earlier topic
  std::unique_ptr<Process> host;

  Uuid id_of(const std::string& topic) { return Uuid::from_random(std::hash<std::string>()(topic), ids[topic]); }
  void later(std::function<void()> f) {
    // Some answers take a turn more, so that they do not come in the order of the requests.
    if (random.chance(1, 3))
      runtime.post([this, f] { runtime.post(f); });
    else
      runtime.post(f);
  }
};

/// Batches in a file.
class FakeFile final : public StoredBatches {
 public:
  FakeFile(World& w, Buffer bytes) : w_(w), bytes_(std::move(bytes)) {}
  size_t size() const override { return bytes_.size(); }
  Status read(Bytes into) override {
    if (w_.failing_reads > 0) return --w_.failing_reads, Error(ErrorCode::corrupt_message, "read");
    std::copy_n(bytes_.data(), bytes_.size(), into.data());
    return {};
  }

 private:
  World& w_;
  const Buffer bytes_;
};

class FakeSource : public Source {
 public:
  explicit FakeSource(World& w) : w_(w) {}
  void describe(const std::string& topic, int64_t, Described done) override {
    w_.later([this, topic, done] {
      auto it = w_.inputs.find(topic);
      if (it == w_.inputs.end())
        return done(Error(ErrorCode::unknown_topic_or_partition, "source", "no topic " + topic));
      TopicBounds out{w_.stale_describes > 0 && w_.stale_describes-- ? Uuid::from_random(1, 1) : w_.id_of(topic), {}};
      for (auto& p : it->second)
        out.partitions.push_back({w_.log_start, static_cast<Offset>(p.size()), w_.timestamp_offset});
      done(out);
    });
  }
  void look(const std::string& topic, Looked done) override {
    w_.later([this, topic, done] {
      auto it = w_.inputs.find(topic);
      if (it == w_.inputs.end()) return done(ErrorCode::unknown_topic_or_partition);
      done(TopicShape{w_.id_of(topic), it->second.size()});
    });
  }
  void fetch(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, size_t,
             FetchDone done) override {
    w_.later([this, topic, id, partition, from, done] { answer(topic, id, partition, from, done); });
  }
  void scan(const Scan& scan, const std::string& topic, const Uuid& id, PartitionId partition, Offset from,
            size_t bytes_max, FetchDone done) override {
    if (w_.in_files) {
      return fetch(topic, id, partition, from, bytes_max, [this, done = std::move(done)](Result<Batches> read) {
        if (!read) return done(read.error());
        Batches out{{}, read->high_watermark, read->log_start_offset};
        for (const Buffer& b : read->buffers) {
          out.stored.push_back(std::make_shared<FakeFile>(w_, b));
          out.stored_next = wire::BatchIterator(b).next()->end_offset();
        }
        done(std::move(out));
      });
    }
    if (!w_.senseless_scans) return Source::scan(scan, topic, id, partition, from, bytes_max, std::move(done));
    ++scans;
    w_.later([done] { done(Batches{{}, 100, 0, {}, Buffer::copy_of(as_bytes("no rows")), 7}); });
  }
  int scans = 0;
  void close() override { waiting_.clear(); }
  /// New records are there.
  void wake() {
    for (auto& f : std::exchange(waiting_, {})) f();
  }
  /// Records that are read between these two arrive with deliver().
  void hold_back() { holding_ = true; }
  void pass_on() { holding_ = false; }
  void deliver() {
    for (auto& f : std::exchange(held_back_, {})) f();
  }

 private:
  void answer(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, FetchDone done) {
    if (w_.next_fetch_error != ErrorCode::none)
      return done(Error(std::exchange(w_.next_fetch_error, ErrorCode::none), "source"));
    if (!w_.inputs.contains(topic)) return done(ErrorCode::unknown_topic_or_partition);
    if (id != w_.id_of(topic)) return done(ErrorCode::inconsistent_topic_id);
    auto& rows = w_.inputs[topic][static_cast<size_t>(partition)];
    auto at = static_cast<size_t>(from);
    if (from < w_.log_start || at > rows.size()) return done(ErrorCode::offset_out_of_range);
    const auto open = w_.transactions.find({topic, partition});
    const size_t stable = open == w_.transactions.end() ? rows.size() : open->second;
    if (at >= stable) {
      waiting_.push_back([=, this] { answer(topic, id, partition, from, done); });
      return;
    }
    wire::RecordBatchBuilder b({.base_offset = from});
    for (size_t n = 0; n < 1 + w_.random.below(w_.batch_rows) && at < stable; ++n, ++at) {
      const auto own = w_.timestamps.find({partition, at});
      const WallMillis usual = w_.first_timestamp + static_cast<WallMillis>(at) * 10;
      b.append(own == w_.timestamps.end() ? usual : own->second, std::nullopt, as_bytes(rows[at]));
    }
    Batches read{{b.build()}, static_cast<Offset>(stable), 0};
    if (holding_)
      held_back_.push_back([done, read] { done(read); });
    else
      done(std::move(read));
  }
  World& w_;
  std::vector<std::function<void()>> waiting_, held_back_;
  bool holding_ = false;
};

class FakeSink : public Sink {
 public:
  explicit FakeSink(World& w) : w_(w) {}
  void open(const std::string& topic, Opened done) override {
    w_.later([this, topic, done] {
      auto& t = w_.outputs[topic];
      if (t.empty()) t.resize(3);
      Topic out{w_.id_of(topic), {}};
      for (auto& p : t) out.ends.push_back(static_cast<Offset>(p.size()));
      done(out);
    });
  }
  void take_over(const std::string&, std::vector<Output> outputs, TakenOver done) override {
    w_.later([=, this] {
      epoch_ = ++w_.writer_epoch;
      std::vector<std::vector<WrittenRows>> all;
      for (const Output& o : outputs) {
        std::vector<WrittenRows>& out = all.emplace_back(o.from.size());
        for (size_t p = 0; p < o.from.size(); ++p) {
          for (auto i = static_cast<size_t>(o.from[p]); i < w_.outputs[o.topic][p].size(); ++i) {
            const World::Written& row = w_.outputs[o.topic][p][i];
            if (row.header != o.job_header) continue;
            out[p].add(row.lane, row.sequence, row.window_end_ms, row.key_hash);
          }
        }
      }
      done(all);
    });
  }
  void append(const std::string& topic, PartitionId partition, const std::string& header,
              std::span<const OutputRow> rows, Appended done) override {
    ++w_.appends;
    // Written at once; the acknowledgement comes later, or never when the runner is gone by then.
    if (w_.append_error != ErrorCode::none)
      return w_.runtime.post([this, done] { done(Error(w_.append_error, "sink")); });
    if (epoch_ != w_.writer_epoch) return w_.runtime.post([done] { done(ErrorCode::invalid_producer_epoch); });
    auto& p = w_.outputs[topic][static_cast<size_t>(partition)];
    const bool loses = room_ && (lossy_topic_.empty() || lossy_topic_ == topic);
    for (const OutputRow& r : rows) {
      if (loses && taken_[{topic, partition}]++ >= *room_) return;
      p.push_back({header, r.value, r.sequence, r.window_end_ms, r.key_hash, r.lane, r.headers, r.key});
    }
    w_.runtime.post([done, end = static_cast<Offset>(p.size())] { done(end); });
  }
  void close() override {}
  /// Each partition of the topic, or of all, takes `rows` more rows. The rest is still on its way when the process
  /// dies.
  void lose_from_now_on(size_t rows = 0, const std::string& topic = "") {
    room_ = rows;
    lossy_topic_ = topic;
  }

 private:
  World& w_;
  std::optional<size_t> room_;
  std::string lossy_topic_;
  std::map<std::pair<std::string, PartitionId>, size_t> taken_;
  int epoch_ = 0;
};

class FakeStore : public CheckpointStore {
 public:
  explicit FakeStore(World& w) : w_(w) {}
  void write_part(const std::string&, uint64_t part, Buffer bytes, std::function<void(Status)> done) override {
    w_.runtime.post(lifetime_.guard([this, part, bytes, done] {
      if (w_.parts_until_crash == 0) return;  // the process dies before it is written
      --w_.parts_until_crash;
      CHECK(w_.parts.emplace(part, bytes).second, "a part is written once");
      done({});
    }));
  }
  void read_part(const std::string&, uint64_t part, std::function<void(Result<Buffer>)> done) override {
    w_.later([this, part, done] {
      auto it = w_.parts.find(part);
      done(it == w_.parts.end() ? Result<Buffer>(ErrorCode::not_found) : Result<Buffer>(it->second));
    });
  }
  void write(const std::string& id, Buffer bytes, std::function<void(Status)> done) override {
    w_.runtime.post(lifetime_.guard([this, id, bytes, done] {
      if (w_.next_checkpoint_error != ErrorCode::none)
        return done(Error(std::exchange(w_.next_checkpoint_error, ErrorCode::none), "store"));
      w_.checkpoints[id] = bytes;
      std::vector<uint64_t> named = named_parts(bytes);
      std::erase_if(w_.parts, [&](const auto& p) {
        return std::ranges::count(named, p.first) == 0 && !is_in_journal(journal_start(bytes), p.first);
      });
      for (const uint64_t part : named) CHECK(w_.parts.contains(part), "all parts come before the checkpoint", part);
      ++w_.checkpoint_writes;
      done({});
    }));
  }
  void read_latest(const std::string& id, std::function<void(Result<std::optional<Buffer>>)> done) override {
    w_.later([this, id, done] {
      auto it = w_.checkpoints.find(id);
      done(it == w_.checkpoints.end() ? std::optional<Buffer>() : std::optional<Buffer>(it->second));
    });
  }
  void list_journal(const std::string& id, std::function<void(Result<std::vector<uint64_t>>)> done) override {
    std::vector<uint64_t> ids;
    for (const auto& [part, bytes] : w_.parts)
      if (w_.checkpoints.contains(id) && is_in_journal(journal_start(w_.checkpoints[id]), part)) ids.push_back(part);
    w_.later([ids, done = std::move(done)] { done(ids); });
  }
  void read_savepoint(const std::string& name, std::function<void(Result<StoredSavepoint>)> done) override {
    w_.later([this, name, done] {
      auto it = w_.savepoints.find(name);
      done(it == w_.savepoints.end() ? Result<StoredSavepoint>(ErrorCode::not_found)
                                     : Result<StoredSavepoint>(it->second));
    });
  }
  void remove(const std::string& id, std::function<void(Status)> done) override {
    w_.runtime.post([this, id, done] {
      w_.checkpoints.erase(id);
      done({});
    });
  }

 private:
  World& w_;
  Lifetime lifetime_;
};

/// A process that hosts the job.
struct Process {
  FakeSource source;
  FakeSink sink;
  FakeStore store;
  std::unique_ptr<JobRunner> runner;
  std::vector<JobState> states;
  std::vector<JobRunner::Restart> restarts;

  explicit Process(World& w, JobRunnerOptions options = {}) : source(w), sink(w), store(w) {
    JobRunner::Observer observer;
    observer.on_state = [this](const JobInfo& i) { states.push_back(i.state); };
    observer.on_restart = [this](const JobRunner::Restart& r) { restarts.push_back(r); };
    runner = std::make_unique<JobRunner>(w.runtime, "job-1", w.compiled, source, sink, store, std::move(options),
                                         observer);
    runner->start();
  }
  ~Process() { runner.reset(); }
};

inline World::World(std::vector<std::vector<std::string>> in, const std::string& options) : compiled(job(options)) {
  if (!in.empty()) inputs["in"] = std::move(in);
}
inline World::~World() { crash(); }

inline JobRunner& World::start(JobRunnerOptions options) {
  crash();
  host = std::make_unique<Process>(*this, std::move(options));
  runtime.settle();
  return *host->runner;
}

inline void World::crash() {
  if (!host) return;
  host->runner.reset();
  runtime.settle();
  host.reset();
}

inline void World::arrive(const std::vector<std::string>& records, size_t partition) {
  auto& log = inputs["in"][partition];
  log.insert(log.end(), records.begin(), records.end());
  wake();
}

inline void World::wake() {
  host->source.wake();
  runtime.settle();
}

inline JobInfo World::info() const { return host->runner->info(); }

inline std::vector<std::string> World::rows() const {
  std::vector<std::string> out;
  for (const auto& p : outputs.at("out"))
    for (const auto& r : p) out.push_back(r.value);
  std::sort(out.begin(), out.end());
  return out;
}

inline std::vector<std::string> World::results() const {
  std::vector<std::string> out;
  for (const std::string& row : rows()) out.push_back(row.substr(0, row.find(",\"n\"")));
  return out;
}

inline std::vector<int64_t> World::sequences() const {
  std::vector<int64_t> out;
  for (const auto& p : outputs.at("out"))
    for (const auto& r : p) out.push_back(r.sequence);
  std::sort(out.begin(), out.end());
  return out;
}

inline std::vector<int64_t> count_to(size_t n) {
  std::vector<int64_t> out;
  for (size_t i = 1; i <= n; ++i) out.push_back(static_cast<int64_t>(i));
  return out;
}

}  // namespace weir::processor
