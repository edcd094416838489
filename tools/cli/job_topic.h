#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "processor/host/job_definition.h"
#include "processor/host/job_savepoint.h"
#include "tools/cli/state_topic.h"
#include "tools/client/client.h"

namespace weir::cli {

using processor::host::JobDefinition;

/// A job's status as reported by the node that runs it, in the record `status/NAME`. Unknown numbers are left out.
struct JobStatus {
  struct Input {
    std::string topic;
    int64_t partition = 0;
    std::optional<int64_t> position, lag, watermark_ms, read_ms, node;
  };
  struct Output {
    std::string topic;
    std::optional<int64_t> rows, acknowledged, refused;
  };
  std::string id, state, error, waiting_for;
  int64_t attempt = 0;
  bool catching_up = false;
  std::optional<int64_t> node, updated_ms, since_ms, rows_in, rows_out, late, skipped, refused, state_bytes, keys,
      workers, watermark_ms, checkpoints, last_checkpoint_ms, last_checkpoint_bytes, emit_p50_us, emit_p99_us;
  std::vector<Input> inputs;
  std::vector<Output> outputs;
  std::vector<std::string> printed;  // the last rows of tables with 'connector' = 'print'
  std::string json;

  static std::optional<JobStatus> parse(std::string_view json);
  std::optional<int64_t> lag() const;
  /// Age at `now` of the newest record read, for the input that is furthest behind; 0 without lag.
  std::optional<int64_t> lag_ms(WallMillis now) const;
};

/// The jobs of a cluster, as held by the compacted topic `__weir_jobs`. That topic is the whole interface between the
/// command line and the nodes: definitions are written here, statuses by the nodes.
class JobTopic final : public StateTopic {
 public:
  explicit JobTopic(client::Client& client) : StateTopic(client, processor::host::kJobsTopic) {}

  const std::map<std::string, JobDefinition>& definitions() const { return definitions_; }
  const JobDefinition* definition(const std::string& name) const;
  /// The status of the job as it is defined now, or null. A status with another id belongs to an older job of the same
  /// name; one with an earlier attempt was written before the job was resumed.
  const JobStatus* status(const JobDefinition& definition) const;

  Status put(const JobDefinition& definition);
  Status drop(const std::string& name);
  /// Null if there is none of this name. A request counts, too.
  const processor::host::JobSavepoint* savepoint(const std::string& name) const;
  Status request_savepoint(const std::string& name, const JobDefinition& job);
  Status drop_savepoint(const std::string& name);

 private:
  void take(const wire::RecordView& record) override;
  void clear() override { definitions_.clear(), statuses_.clear(), savepoints_.clear(); }

  std::map<std::string, JobDefinition> definitions_;
  std::map<std::string, JobStatus> statuses_;
  std::map<std::string, processor::host::JobSavepoint> savepoints_;
};

}  // namespace weir::cli
