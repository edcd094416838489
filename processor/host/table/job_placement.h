#pragma once
#include <optional>
#include <string>

#include "base/cluster/own_topics.h"
#include "base/util/topic_partition.h"

namespace weir::processor::host {

/// A job's home is the partition that has its checkpoints. Its leader runs the job. This is the number of a partition
/// of `__weir_job_state`, or kMainHome.
using HomeId = int32_t;
/// `__weir_jobs` itself: the home of the jobs of a single node, and of those that were stored below level 3.
inline constexpr HomeId kMainHome = -1;

inline TopicPartition partition_of_home(HomeId home) {
  return home == kMainHome ? TopicPartition{kJobsTopic, 0} : TopicPartition{kJobStateTopic, home};
}

/// Where a job lives: the value of the key "home/ID" in `__weir_jobs`. Only that topic's leader writes it.
struct JobPlacement {
  HomeId home = kMainHome;
  std::optional<HomeId> from{};  // the job is moving, and its state is still there
  int64_t number = 0;            // grows with each move
  bool pinned = false;           // a user chose the home, so the job is not moved to even out the nodes

  /// The home that answers for the job.
  HomeId holder() const { return from.value_or(home); }
  bool operator==(const JobPlacement&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("home", home).field("from", from).field("number", number).field("pinned", pinned);
  }
};

/// A message about a move: the value of the key "move/ID" in `__weir_jobs`. Any node writes it, so it may come late or
/// twice. README.md has the steps.
struct JobMove {
  static constexpr int32_t kWanted = 0, kLeft = 1, kArrived = 2;

  int64_t number = 0;  // This is the number of the placement that the move belongs to.
  int32_t stage = kWanted;
  // kWanted:
  HomeId home = kMainHome;
  bool pinned = false;
  // kLeft:
  std::string writer{}, checkpoint{};  // the values of the records, the second in Base64; empty: there is none
  bool has_parts = true;               // false: some are lost, and the job will fail because of that
  int64_t journal_parts = 0;           // behind the checkpoint

  bool fits(const JobPlacement& now) const {
    return now.from ? stage != kWanted && number == now.number
                    : stage == kWanted && number > now.number && number - 1 == now.number;
  }
  template <class V>
  void fields(V& v) const {
    v.field("number", number).field("stage", stage).field("home", home).field("pinned", pinned);
    v.field("writer", writer).field("checkpoint", checkpoint).field("has_parts", has_parts);
    v.field("journal_parts", journal_parts);
  }
};

}  // namespace weir::processor::host
