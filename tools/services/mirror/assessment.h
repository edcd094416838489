#pragma once
#include <memory>
#include <set>

#include "base/service/node.h"
#include "base/views/problems.h"
#include "tools/services/mirror/state/api.h"
#include "tools/services/mirror/state/reports.h"

namespace weir::mirror {

/// What the leader's threads do for a mirror.
struct Activity {
  std::vector<std::string> tasks{};
  std::shared_ptr<const SyncReport> synced{};  // by the last round that worked
  int64_t sync_age_ms = 0;                     // since that round, or since this node leads
  std::string sync_error{};                    // Says why a later round failed.
};

struct MirrorFacts {
  std::shared_ptr<const State> state;
  int64_t now_ms = 0;
  std::map<std::string, service::Topic> here{};  // those of its topics that exist
  std::map<TopicPartition, PartitionReport> reports{};
  Activity activity{};
  std::set<std::string> open_losses{};  // topics
  bool authorized = true, safe_mode = false;
};

/// Judges one mirror, from one look after another. Pure.
class Assessment {
 public:
  /// What a failover explains is a problem only after so long.
  static constexpr int64_t kPatienceMs = 15'000;
  /// A mirror falls behind if in this time it has neither reduced its lag nor copied as much as it lacked.
  static constexpr int64_t kTrendMs = 30'000;
  /// A copy that is at most so far behind is ready to be cut over.
  static constexpr int64_t kReadyMs = 5'000;
  static constexpr int64_t kRoundMsMax = 120'000;
  static constexpr size_t kRemarksMax = 100;

  MirrorStatus look(const MirrorFacts& facts);

 private:
  struct Sample {
    int64_t at_ms = 0, partitions = 0, lag = 0, copied = 0, bytes = 0;
  };
  void add_topics(const MirrorFacts& facts, MirrorStatus& out);
  void add_trend(const MirrorFacts& facts, MirrorStatus& out);
  bool is_caught_up(const MirrorStatus& status) const;

  std::map<std::string, int64_t> odd_since_ms_;  // topics without reports, or in the midst of a task that has ended
  std::optional<Sample> trend_, pace_;
  std::optional<double> bytes_rate_;
  double copied_per_ms_ = 0, gained_per_ms_ = 0;  // offsets; the second is by how much the lag shrinks
  bool behind_ = false;
};

/// Without the topics and groups that the user may not describe. Their problems remain, without names.
MirrorStatus seen_by(MirrorStatus status, const auth::Rights& rights);
void add_findings_of(const MirrorStatus& status, std::vector<service::Finding>& out);
service::Loss loss_of(const std::string& mirror, const Incident& deleted);
/// Whether sync rounds are due: a mirror without topics waits for some.
bool follows_source(const State& state);

}  // namespace weir::mirror
