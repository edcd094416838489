#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/auth/acl.h"
#include "base/util/rng.h"
#include "tests/tools/model/requests.h"
#include "tests/tools/model/site.h"

namespace weir::model {

/// A producer, a group and perhaps a job, with all that their cluster has acknowledged to them. Its topics are
/// NAME.events, the compacted NAME.table and the job's NAME.output. A copy of the object is the truth about a backup.
class Application {
 public:
  /// May read every topic, unless an application denies that.
  static constexpr const char* kAuditor = "User:auditor";
  static constexpr int64_t kShortRetentionMs = 86'400'000, kTombstoneMs = 4000;

  /// `schema_ids` are those that any registry has given out in this history.
  Application(std::string name, Site& home, Random& random, std::set<int64_t>& schema_ids);

  const std::string& name() const { return name_; }
  std::string events() const { return name_ + ".events"; }
  std::vector<std::string> topics() const;
  /// The events that have not been trimmed.
  std::vector<std::string> values() const;
  Site& home() const { return *home_; }
  bool reads_elsewhere() const { return reads_at_ != home_; }
  bool has_job() const { return job_rows_.has_value(); }
  bool lets_auditor_read() const { return auditor_reads_; }
  bool has_trimmed() const { return partitions_[0].trimmed > 0; }
  bool has_short_retention() const { return short_retention_; }

  // What it does at home.
  /// Creates its rights and its topics. It forgets what earlier topics had.
  Status install();
  /// Writes and processes a few records, perhaps in a transaction. It may crash in that transaction.
  Status work();
  Status produce();
  /// Its group processes up to `count` records of the first partition.
  Status consume(size_t count);
  Status update_table(bool deletes);
  /// Leaves a transaction open, which may hold nothing but offsets.
  Status crash();
  /// Aborts the transaction that a crash has left open.
  Status recover();
  Status add_partition();
  /// Deletes what has been processed, as retention would.
  Status trim();
  Status start_job();
  Status toggle_auditor();
  Status register_schema();

  // What an operator does with it.
  void move_to(Site& site) { home_ = reads_at_ = &site; }
  void move_group_to(Site& site) { reads_at_ = &site; }
  /// Sets the group's offsets at home by hand.
  Status bring_group_home();
  /// A trial under the real group id, whose results are thrown away.
  Status try_group_at(Site& site) const;
  /// A forgotten producer writes to a cluster that the application has left.
  Status write_astray(Site& site);
  Status grant_rights(Site& site) const;
  Status remove_rights(Site& site) const;
  /// The topic of events is as it was in `earlier`. All else stays.
  void rewind_events(const Application& earlier) { partitions_ = earlier.partitions_; }

  // The rule. The error says how it is broken.
  Status check(Site& site) const;
  Status check_rights(Site& site) const;
  /// Waits for the job to catch up.
  Status check_job() const;
  /// For a consumer that keeps running while its topic comes back: it must not get a record again.
  Status check_no_repeats(client::Client& client) const;

 private:
  struct Partition {
    std::vector<std::string> values;
    size_t trimmed = 0, processed = 0;  // counts from the first value
  };
  std::string table() const { return name_ + ".table"; }
  std::string output() const { return name_ + ".output"; }
  TopicPartition events(size_t partition) const { return {events(), static_cast<PartitionId>(partition)}; }
  std::set<auth::Acl> acls(bool with_denial) const;
  std::vector<client::OutRecord> new_records();
  void acknowledge(size_t partition, const std::vector<client::OutRecord>& records);
  Status transact(bool crashes);
  /// The records that the group would get next.
  Result<std::vector<StoredRecord>> unread(client::Client& client, size_t partition) const;
  /// Up to `count` of them, which must be the next ones in the model, too.
  Result<std::vector<StoredRecord>> poll(size_t partition, size_t count) const;
  Status check_events(Site& site, size_t partition) const;
  Status check_table(Site& site) const;
  Status check_schemas(Site& site) const;

  std::string name_;
  Site *home_, *reads_at_;
  Random* random_;
  std::set<int64_t>* schema_ids_;
  bool has_table_, short_retention_, auditor_reads_;
  bool crashed_ = false;
  std::vector<Partition> partitions_;
  std::map<std::string, std::string> table_;
  std::optional<std::vector<std::string>> job_rows_;
  std::vector<std::string> astray_;
  std::vector<std::pair<int64_t, std::string>> schemas_;  // the id of each version, and the name of its field
};

}  // namespace weir::model
