#pragma once
#include <cstdio>
#include <functional>
#include <map>
#include <memory>

#include "processor/host/homes/job_checkpoints.h"
#include "processor/host/jobs/job_table.h"
#include "processor/state/forks.h"
#include "tools/admin/backup/own_pieces.h"
#include "tools/admin/client/client.h"

namespace weir::backup {

/// While its state is restored, a job moves in from a home that no node leads. So it keeps that state, and does not
/// run.
inline constexpr processor::host::JobPlacement kBeingRestored{.from = INT32_MAX};

/// A checkpoint has the ids of its job's topics in plain (processor/state/format.md). A paused job may have
/// an older id of the topic's lineage.
bool uses_topic(std::string_view checkpoint, const Uuid& topic);
/// Those of `offsets` that lie in such topics.
processor::OffsetsById used_by(std::string_view checkpoint, const processor::OffsetsById& offsets);

/// The state logs of jobs, alerts, panels and targets, replayed outside the cluster.
class OwnLogs {
 public:
  /// Parts of checkpoints beyond `memory_bytes` go to a temporary file.
  explicit OwnLogs(size_t memory_bytes = 64 << 20) : memory_left_(memory_bytes) {}
  static bool follows(std::string_view topic);

  Status catch_up(client::Client& client);
  /// With `every_record`, one that compaction has removed is a retriable error: its successor may lie beyond the end.
  Status read_to(client::Client& client, const std::map<TopicPartition, Offset>& ends, bool every_record);
  /// Skips a record that nodes skip, too. Errors: those of the temporary file.
  Status replay(const TopicPartition& tp, const wire::RecordView& record);

  const processor::host::JobTable& jobs() const { return jobs_; }
  /// Empty if the job has none.
  std::string checkpoint(const processor::host::JobDefinition& job) const;
  /// The last record of a key in one of the other logs; null if there is none.
  const OwnEntry* find(const std::string& topic, const std::string& key) const;
  /// Puts `first` with all that counts as one piece, and then the parts. `unstable` has the last stable
  /// offsets of the partitions with an open transaction.
  Status save(OwnEntries first, const std::function<Status(std::string_view)>& put,
              const processor::OffsetsById& unstable = {}) const;

 private:
  using PartName = processor::host::JobCheckpoints::PartName;
  struct Part {
    std::string bytes{};
    int64_t file_position = 0;
    size_t file_bytes = 0;
  };
  struct Log {
    Offset next = 0;
    std::map<std::string, OwnEntry> records;
    processor::host::JobCheckpoints checkpoints;
    std::map<Offset, Part> parts;
  };
  Status replay_job(Log& log, bool is_main, const wire::RecordView& record);
  Status keep(Part& part, std::string_view bytes);
  const Log& home(processor::host::HomeId id) const;
  Status save_parts(const std::map<PartName, const Part*>& parts,
                    const std::function<Status(std::string_view)>& put) const;

  std::map<TopicPartition, Log> logs_;
  processor::host::JobTable jobs_;
  size_t memory_left_;
  std::shared_ptr<std::FILE> file_;
};

}  // namespace weir::backup
