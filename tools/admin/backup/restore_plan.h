#pragma once
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/admin/backup/own_state.h"
#include "tools/admin/backup/restore.h"
#include "tools/admin/backup/restore_facts.h"
#include "tools/admin/copy/access_plan.h"

/// Decides what a restore does, and what speaks against it. No I/O, and no clock.
namespace weir::backup {

/// These end the mark of topics that were created after all ACLs and quotas, or with --topics after their own ACLs. A
/// run that continues them does not add those again.
inline constexpr const char *kAfterAllRights = "-after-all-rights", *kAfterOwnRights = "-after-own-rights";

/// Whether the cluster has made the backup. One that has lost its disks has not, although it may have its old id.
enum class Maker : uint8_t { no, perhaps, yes };

struct RestorePlan {
  copy::Review review{};
  /// Both have only what is restored, under its new names. A renamed topic's id is zero in the catalog.
  Manifest manifest{};
  copy::Catalog catalog{};
  std::string mark{};
  copy::Topics begun{};    // by an earlier run
  bool finishing = false;  // an earlier run has left only the opening of the topics, and Weir's own state
  Maker maker = Maker::no;
  bool is_origin = false;  // the cluster's users, rights and registry count as newer than the backup's
  copy::AccessPlan access{};
  bool lacks_rights = false;  // some cannot be applied yet
  copy::SourceNumbers highest{};
  std::optional<schema::SchemaId> highest_schema_id{};  // unset: the registry knows which ids it has given out
  service::AlteredTopics altered{};
  /// How far the jobs that continue have read. No new record gets a lower offset.
  PartitionOffsets reached{};
  /// The offsets below these were given out before, so no new record gets one of them either.
  PartitionOffsets given_ends{};
  /// The kinds and names of the jobs and savepoints that the review says are left out.
  std::set<std::pair<std::string, std::string>> left_out{};
  /// Whether only the records can tell if retention would delete some.
  bool may_expire = false;

  std::vector<std::string> topic_names() const;
};

RestorePlan plan_restore(const RestoreFacts& facts, const RestoreOptions& options);

/// The topics as they are created in a cluster with these defaults.
std::vector<copy::NewCopy> topics_to_create(const RestorePlan& plan, const RestoreOptions& options,
                                            const copy::Destination& destination, copy::Notes& notes);

// The parts of plan_restore(), in its order.

/// Chooses the topics and their names, and finds those that are taken or begun.
void plan_restored_topics(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan);
/// ACLs and quotas. Precondition: the plan has its schemas.
void plan_restored_rights(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan);
/// What damage, --until and retention leave of the records.
void plan_restored_records(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan);
/// Where new records begin, and what the backup could not read.
void plan_restored_offsets(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan);
/// Whether the cluster's jobs continue, and which of the backup's are left out.
void plan_restored_jobs(const RestoreFacts& facts, const RestoreOptions& options, RestorePlan& plan);

/// The first ten, and how many more there are.
std::string some_names(const std::vector<std::string>& names);
/// One line for all notes that differ only in their name, but one for each ACL. Leaves out the notes that block.
std::vector<std::string> lines_of_notes(const copy::Notes& notes);

}  // namespace weir::backup
