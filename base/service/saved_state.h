#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/cluster/version_levels.h"
#include "base/service/state_log.h"
#include "base/util/topic_partition.h"
#include "base/util/uuid.h"

/// How a service's state gets into a backup and out of it. All of it runs in the command, outside the cluster.
namespace weir::service {

/// One thing of Weir's own state in a backup (tools/admin/backup/format.md).
struct SavedEntry {
  std::string kind, key, value;
  std::map<std::string, std::string> fields{};
  bool operator==(const SavedEntry&) const = default;

  /// Empty if there is none.
  std::string field(const std::string& name) const { return fields.contains(name) ? fields.at(name) : ""; }
};
using SavedEntries = std::vector<SavedEntry>;

/// Offsets by topic id and partition.
using OffsetsById = std::map<std::pair<Uuid, PartitionId>, Offset>;

/// The topics that are not as the saved state knows them, by their ids in the backup.
enum class Altered : uint8_t { by_choice, new_id };
using AlteredTopics = std::map<Uuid, Altered>;

/// What the plan of a restore knows about a job or a savepoint, in the backup or in the cluster.
struct JobFacts {
  enum class Use : uint8_t { none, by_itself, among_several };
  std::string kind{}, name{}, id{};
  bool has_checkpoint = false;  // false as well if it will never read again
  /// How the checkpoint names a topic of this lineage. A topic of a list or a pattern is among several.
  std::function<Use(const std::string& topic, const Uuid& id)> use_of{};
  std::function<bool(const std::string& topic)> has_pattern_for{};
  // These come from the status of a job in the cluster.
  std::map<TopicPartition, Offset> reached{};  // the offsets that it may have reached
  std::set<std::string> reading{};             // its topics, if it runs and waits for nothing
};

/// What a restore offers to a service. The topics are restored by then.
class StateRestore {
 public:
  static constexpr const char* kNameTaken = "the cluster has another one of this name, which stays";

  virtual ~StateRestore() = default;
  virtual const AlteredTopics& altered() const = 0;
  /// The ends of the restored partitions.
  virtual const OffsetsById& ends() const = 0;
  /// Appends one batch to the first partition of a state log, which is created if need be.
  virtual Status write(const std::string& topic, const std::vector<StateRecord>& records) = 0;
  /// Replays what the state logs have got since, into every service.
  virtual Status catch_up() = 0;
  /// Reads the parts of all services, some at a time.
  virtual Status read_parts(const std::function<Status(SavedEntries)>& take) = 0;
  virtual Result<ProducerId> new_producer_id() = 0;
  /// Tells the user. If the thing `is_missing`, the restore ends as incomplete.
  virtual void leave_out(const std::string& kind, const std::string& name, const char* why, bool is_missing) = 0;
};

/// A service's state, replayed from its state logs. A backup saves it, and a restore adds what it lacks.
class SavedState {
 public:
  virtual ~SavedState() = default;
  virtual bool follows(const TopicPartition& log) const = 0;
  /// Skips a record that nodes skip, too. Precondition: the record has a key.
  virtual Status replay(const TopicPartition& log, const wire::RecordView& record) = 0;
  /// The log has shrunk, and is replayed from its start.
  virtual void forget(const TopicPartition& log) = 0;

  /// Adds its entries. `unstable` has the last stable offsets of the partitions with an open transaction.
  virtual Status save(const OffsetsById& unstable, SavedEntries& entries) = 0;
  /// Follows save() with the parts: entries that may not fit into memory together.
  virtual Status save_parts(const std::function<Status(SavedEntry)>& /*put*/) const { return {}; }

  virtual bool owns(std::string_view kind) const = 0;
  /// What the cluster has under the same name stays. A restore may be repeated after any of its writes.
  virtual Status restore(const SavedEntry& entry, StateRestore& cluster) = 0;
  /// Follows the entries of all services.
  virtual Status finish_restore(StateRestore& /*cluster*/) { return {}; }

  /// Adds the jobs that it has replayed.
  virtual void add_present_jobs(std::vector<JobFacts>& /*jobs*/) const {}
  /// Adds the job or savepoint that one of its entries holds.
  virtual Status add_saved_job(const SavedEntry& /*entry*/, std::vector<JobFacts>& /*jobs*/) const { return {}; }
};

/// Gives each service's state, empty. They are saved in this order, and finish a restore in reverse.
using SavedStates = std::vector<std::unique_ptr<SavedState>>;
using MakeSavedStates = SavedStates (*)();

/// A state log that is saved as the last record of each key. The entries' kind is the topic's name.
class SavedRecords : public SavedState {
 public:
  explicit SavedRecords(std::string topic) : topic_(std::move(topic)) {}

  bool follows(const TopicPartition& log) const override { return log.topic == topic_ && log.partition == 0; }
  Status replay(const TopicPartition& log, const wire::RecordView& record) override;
  void forget(const TopicPartition& /*log*/) override { records_.clear(); }
  Status save(const OffsetsById& unstable, SavedEntries& entries) override;
  bool owns(std::string_view kind) const override { return kind == topic_; }
  Status restore(const SavedEntry& entry, StateRestore& cluster) override;

 protected:
  bool has(const std::string& key) const { return records_.contains(key); }

 private:
  const std::string topic_;
  std::map<std::string, SavedEntry> records_;
};

}  // namespace weir::service
