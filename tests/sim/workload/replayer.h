#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// Reads old records again and again with read_committed, from the start or from anywhere, and searches them by time.
///
/// - No offset at or above the start is out of range, and none is left out.
/// - A batch never changes, nor does whether it is aborted. The counts of each Transactor follow each other.
/// - A search gives the first record that is late enough.
///
/// It settles once it has read each partition from its start to its end.
class Replayer final : public ScriptedClient {
 public:
  Replayer(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, std::vector<std::string> topics);
  bool settled(std::string& why) override;

 private:
  /// Requests to one leader in one epoch, for which the start never falls.
  struct Visit {
    TopicPartition tp;
    Partition at;
    Lane lane = Lane::fetch;
    Offset next = 0;
    std::map<uint8_t, int64_t> counts{};  // the last of each Transactor
  };
  struct Known {
    LeaderEpoch epoch = kNoLeaderEpoch;                   // an earlier leader may lack what was read
    std::map<Offset, std::pair<uint32_t, bool>> batches;  // their checksums, and whether they are aborted
    std::map<Offset, WallMillis> times;
    bool is_whole = false;  // it was read to its end after finish()
  };
  Script run(std::string name);
  Script read_whole(TopicPartition tp);
  Script look_at(TopicPartition tp, Lane lane);
  Script list_offset(const Visit& visit, int64_t timestamp, Offset& offset);
  Script replay(Visit visit);
  Script search(Visit visit);
  void take(Visit& visit, const wire::RecordBatchView& batch, bool is_aborted);
  void take_count(Visit& visit, const wire::RecordView& record);
  void fail(const Visit& visit, const std::string& why);

  const std::vector<std::string> topics_;
  std::map<TopicPartition, Known> known_;
  size_t last_reads_ = 0;
};

}  // namespace weir::sim
