#pragma once
#include "base/views/problems.h"
#include "base/views/views.h"

namespace weir::broker::health {

struct Facts {
  service::ClusterView cluster;  // its time is the present; it may lack the partitions of quiet, healthy topics
  service::GroupsView groups;
  service::JobsView jobs;
  service::Findings findings;  // Every node contributes its own.
  bool starting = false;       // this node has not joined its cluster yet
  /// The highest that a node has.
  int32_t default_replication_factor = 1;
  std::vector<service::MuteView> mutes{};
  bool is_local = false;  // `weir cluster` runs the nodes
};

/// What is wrong, worst first. Pure. Facts that are missing are problems, too.
service::DiagnosisView diagnose(const Facts& facts);

/// The problems that the view of one job shows by itself, worst first.
std::vector<service::ProblemView> diagnose_job(const service::JobView& job, WallMillis now);

/// Whether facts are missing that may be there in a moment, as after the start of a node or a change of leader.
bool may_be_incomplete(const Facts& facts);

inline constexpr int64_t kClockSkewMsMax = 5000;  // between nodes

inline bool is_lost(const service::QuorumView& quorum) {
  constexpr int64_t kElectionMs = 1500;  // one takes some hundred milliseconds
  return !quorum.leader && quorum.leaderless_ms > kElectionMs;
}

/// Whether a job reads its inputs, or would if it could.
inline bool is_at_work(const service::JobView& job) {
  return job.state == service::JobState::running || job.state == service::JobState::backfilling ||
         job.state == service::JobState::starting;
}

}  // namespace weir::broker::health
