#pragma once
#include <string>
#include <vector>

#include "tests/sim/sim_cluster.h"
#include "tests/sim/workload/client.h"
#include "tests/sim/workload/job_kinds.h"

namespace weir::sim {

/// Defines a SQL job of the kind that the seed chooses, and feeds its input. At the end the output must hold exactly
/// the rows that the kind's model computes from the whole input, each of them once. The job is moved between the nodes,
/// and its script is replaced, at random.
class JobLoad final : public Client {
 public:
  /// Job 0 is defined as older releases did, so it begins in `__weir_jobs`.
  JobLoad(SimWorld& world, SimCluster& cluster, Ledger& ledger, int number);
  ~JobLoad() override;

  void start();
  /// Deletes the input's topic and creates it again, once a checkpoint covers all of it: the job must continue with the
  /// new one. Gives up if faults prevent such a checkpoint for long. Runs the world for a while.
  void recreate_input();
  /// Closes the last windows.
  void finish() { finishing_ = true; }
  bool fed() const { return closed_ == kInputPartitions; }
  /// Compares the output with the expected rows, after waiting for missing ones, and fails the world if they differ.
  /// Call this once every node is up and the input is fed. Runs the world for a while.
  void check();
  size_t rows() const { return rows_; }
  size_t moves() const { return moves_; }
  size_t replacements() const { return replacements_; }

  static constexpr int kJobs = 2, kHomes = 5, kInputPartitions = 2, kOutputPartitions = 3;
  static std::string name_of(int number) { return "job" + std::to_string(number); }
  static std::string input_of(int number) { return name_of(number) + "-in"; }
  static std::string output_of(int number) { return name_of(number) + "-out"; }

 private:
  /// What was written to a partition of the input.
  struct Written {
    std::vector<JobRecord> records;
    int64_t watermark = INT64_MIN;
    Offset end = 0;  // also the next sequence
  };

  std::string script() const;
  void define();
  void feed();
  void move_later();
  void replace_later();
  void write(PartitionId partition, std::vector<JobRecord> records, std::function<void()> done);
  void produce(const TopicPartition& tp, Buffer batch, std::function<void()> done);
  bool saved_all();
  void delete_input();
  void create_input();
  std::vector<Buffer> read(const TopicPartition& tp);
  /// The rows of the output, sorted; of an upsert table, the last one of each key. Fails the world if two have the same
  /// number.
  std::vector<std::string> output();

  SimWorld& world_;
  SimCluster& cluster_;
  const JobKind& kind_;
  const int number_;
  const std::string job_ = name_of(number_), input_topic_ = input_of(number_), output_topic_ = output_of(number_);
  std::vector<Written> input_{kInputPartitions};
  Uuid deleted_id_;  // of the input's former topic
  bool holding_ = false, held_ = false;
  bool finishing_ = false;
  int closed_ = 0;
  size_t rows_ = 0;
  size_t moves_ = 0, replacements_ = 0;
};

}  // namespace weir::sim
