#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"
#include "processor/job/core/job_position.h"

/// Decides how Apache Flink continues a job (README.md). No I/O, and no record is read. The `detail` of every error is
/// for the job's user: why, then the next step.
namespace weir::processor {

struct CompiledJob;

enum class HandoverKind : uint8_t {
  stateless,   // Flink begins where the job has stopped
  windows,     // it begins early enough for the open windows, and leaves out those that are written
  read_again,  // it begins where the job began, and its rows replace those that are written
};
/// "stateless", "windows" or "read_again".
std::string_view handover_kind_name(HandoverKind kind);

struct HandoverPlan {
  HandoverKind kind = HandoverKind::stateless;  // the greatest of `outputs`
  std::vector<HandoverKind> outputs{};          // by output of the plan that INSERTs write to
  std::vector<std::string> topics{};            // by input; empty for VALUES
  std::vector<std::string> differences{};       // what Flink would compute differently, as sentences
  bool ignores_errors = false;
};

/// Costs about as much as compiling the script. `ignores_errors`: by `weir job resume --ignore-errors`. Errors:
/// unsupported.
Result<HandoverPlan> plan_handover(const CompiledJob& job, bool ignores_errors = false);

/// What one of HandoverPlan::topics holds now.
struct HandoverLog {
  std::vector<Offset> log_start_offsets{};  // by partition
  bool compacted = false;
};

struct HandoverBoundary {
  struct Input {
    std::vector<Offset> start{}, held{};  // by partition: where Flink begins, and where the job has stopped
  };
  std::vector<Input> inputs{};
  /// Each output has written the windows that end up to this time of their clock. INT64_MIN means none.
  std::vector<int64_t> written_until_ms{};
  int64_t records_again = 0;  // offsets from `start` to `held`
  std::string summary{};      // a sentence
};

/// `position` is JobCore::position(), and `logs` is by input. The boundary is exact if the job is held, all its rows
/// are written, and no earlier host has written more. For a running job it tells whether there would be one. Errors:
/// unsupported.
Result<HandoverBoundary> find_boundary(const CompiledJob& job, const HandoverPlan& plan, const JobPosition& position,
                                       const std::vector<HandoverLog>& logs);

struct FlinkOptions {
  std::string job_name{};
  std::string bootstrap{};     // the nodes, as Flink reaches them
  std::string client_id{};     // Flink's producers have this id; the ids of its other clients begin with it and a `-`.
  std::string group{};         // to which it commits its offsets; empty: that of the script, if any
  std::string registry_url{};  // Locates the cluster's schema registry; empty means port 8081 of the first node.
  /// Configures Flink's Kafka clients; the keys lack the prefix `properties.`.
  std::map<std::string, std::string> properties{};
  std::map<std::string, std::string> settings{};  // these replace those of the script
  int parallelism = 1;                            // unless either sets 'parallelism.default'
};

/// Single statements without a semicolon. They hold no secret but those of FlinkOptions.
struct FlinkStatements {
  std::vector<std::string> setup{};  // SET, DROP and CREATE TEMPORARY; those of a later boundary may follow in a
                                     // session
  std::string explain{};
  std::string insert{};  // starts one job
};

/// Costs about as much as compiling the script. With an empty boundary, the statements are only good for EXPLAIN.
/// Errors: unsupported.
Result<FlinkStatements> flink_statements(const CompiledJob& job, const HandoverPlan& plan,
                                         const HandoverBoundary& boundary, const FlinkOptions& flink);

}  // namespace weir::processor
