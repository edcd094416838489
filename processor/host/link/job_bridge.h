#pragma once
#include <map>
#include <memory>
#include <string>

#include "base/service/node.h"
#include "base/util/lifetime.h"
#include "processor/host/link/job_scan_client.h"
#include "processor/sink.h"
#include "processor/source.h"

namespace weir::processor::host {

/// The idempotent producer that writes a job's rows. Each new host raises its epoch (KIP-360), so that the leaders of
/// the outputs refuse the previous host.
struct WriterId {
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch epoch = -1;
};

/// Stores checkpoints for the bridges below; implemented by JobStore. Called on the shard's thread.
class CheckpointLog {
 public:
  virtual ~CheckpointLog() = default;
  /// Creates a writer that is newer than all before it, durably. A deposed host gets an error.
  virtual void next_writer(const std::string& job_id, std::function<void(Result<WriterId>)> done) = 0;
  virtual void write_checkpoint(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) = 0;
  virtual std::optional<Buffer> last_checkpoint(const std::string& job_id) = 0;
  /// Errors: not_found, also if `rights` do not allow reading its inputs; a denial if it belongs to the cluster.
  virtual Result<processor::StoredSavepoint> savepoint(const std::string& name, const auth::Rights& rights) = 0;
  virtual void list_journal(const std::string& job_id, std::function<void(Result<std::vector<uint64_t>>)> done) = 0;
  /// Parts of checkpoints; see processor::CheckpointStore.
  virtual void write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) = 0;
  virtual void read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) = 0;
};

/// The two sides that a bridge connects: the shard, which has the logs, and the worker, which runs the job. Both
/// outlive the bridges.
struct BridgeEnds {
  service::Node& node;
  service::Partitions& partitions;
  CheckpointLog& checkpoints;
  io::Runtime& worker;
  /// Set on the shard's thread when the job has ended here. What the worker still asks for is then ignored: it may not
  /// have noticed yet. Null: that cannot happen. May own `worker`, for callbacks that outlive the bridges.
  std::shared_ptr<const bool> over{};
  /// Those of a query's user, which a source asks before each read. For a job, the scheduler decides instead.
  auth::Rights reader{};
};

/// A job whose input partitions are read by their leaders.
struct ScannedJob {
  JobScanClient* leaders = nullptr;  // null: the records are read here
  std::string id;
  uint64_t fingerprint = 0;  // of its plan
  size_t bytes_min = 0;      // smaller reads are not worth a request to the leader's job threads
};

/// A job's Source: reads the cluster's partitions. Created, called and destroyed on the worker's thread.
class BridgeSource final : public processor::Source {
 public:
  explicit BridgeSource(BridgeEnds ends, ScannedJob job = {});
  ~BridgeSource() override { close(); }
  void describe(const std::string& topic, int64_t timestamp_ms, Described done) override;
  void look(const std::string& topic, Looked done) override;
  void list(const std::string& prefix, const Listed& done) override;
  void committed(const std::string& group, const std::string& topic, const Committed& done) override;
  void fetch(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, size_t bytes_max,
             FetchDone done) override;
  void scan(const Scan& scan, const std::string& topic, const Uuid& id, PartitionId partition, Offset from,
            size_t bytes_max, FetchDone done) override;
  void close() override { lifetime_.end(); }

 private:
  class Scans;
  BridgeEnds ends_;
  std::shared_ptr<Scans> scans_;  // lives on the shard's thread; null: the records are read here
  Lifetime lifetime_;
};

/// A job's Sink: writes rows as record batches with the job's headers, one batch in flight per partition. It uses the
/// job's WriterId, so a retry after a leader change writes nothing twice, and a deposed host writes nothing at all.
/// Created, called and destroyed on the worker's thread; its Writer lives on the shard's.
class BridgeSink final : public processor::Sink {
 public:
  explicit BridgeSink(BridgeEnds ends);
  ~BridgeSink() override { close(); }
  /// If open() has to create `topic`, that gets at least as many partitions as `input` has.
  void create_like(const std::string& topic, std::string input) { models_[topic] = std::move(input); }
  void open(const std::string& topic, Opened done) override;
  void take_over(const std::string& job_id, std::vector<Output> outputs, TakenOver done) override;
  void append(const std::string& topic, PartitionId partition, const std::string& job_header,
              std::span<const processor::OutputRow> rows, Appended done) override;
  void close() override;
  /// Grows with each host that takes over the job's outputs. Known once take_over() has succeeded.
  int64_t epoch() const;
  /// Whether no host has taken over the job's outputs before this one.
  bool is_first_writer() const { return writer_id_.epoch == 0; }

 private:
  class Writer;
  BridgeEnds ends_;
  std::shared_ptr<Writer> writer_;
  WriterId writer_id_;
  std::map<TopicPartition, int32_t> sequences_;  // of the next batch
  std::map<std::string, std::string> models_;    // see create_like()
  Lifetime lifetime_;
};

class BridgeStore final : public processor::CheckpointStore {
 public:
  BridgeStore(BridgeEnds ends, auth::Rights owner) : ends_(std::move(ends)), owner_(std::move(owner)) {}
  void write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) override;
  void read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) override;
  void write(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) override;
  void read_latest(const std::string& job_id, std::function<void(Result<std::optional<Buffer>>)> done) override;
  void list_journal(const std::string& job_id, std::function<void(Result<std::vector<uint64_t>>)> done) override;
  void remove(const std::string& job_id, std::function<void(Status)> done) override;
  void read_savepoint(const std::string& name, std::function<void(Result<processor::StoredSavepoint>)> done) override;

 private:
  BridgeEnds ends_;
  const auth::Rights owner_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
