#pragma once
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/service/saved_state.h"
#include "tools/admin/backup/repository.h"
#include "tools/admin/backup/salvage.h"
#include "tools/admin/copy/review.h"

namespace weir::backup {

/// The kinds of objections that `--accept` takes.
inline constexpr const char* kExpiredRecords = "expired-records";
inline constexpr const char* kMissingRecords = "missing-records";
inline constexpr const char* kRepeatedRecords = "repeated-records";
inline constexpr const char* kMissingJobs = "missing-jobs";
inline constexpr const char* kMissingRights = "missing-rights";
inline constexpr std::array kRestoreKinds{kExpiredRecords, kMissingRecords, kRepeatedRecords, kMissingJobs,
                                          kMissingRights};

/// Jobs can follow only after the topics have lost their mark. Until the end, this empty topic keeps it, and so tells a
/// restore that was interrupted from one that would repeat a finished one.
inline constexpr const char* kFinishingTopic = "__unfinished_restore";

/// New names of topics, by their names in the backup.
using Renames = std::map<std::string, std::string>;

struct RestoreOptions {
  /// Unset: the newest backup that has the topics.
  std::optional<int64_t> number{};
  /// Unless it selects all, only these topics are restored, with their groups' offsets, schemas and ACLs.
  copy::TopicPattern topics{};
  std::optional<WallMillis> until{};
  manage::SettingValues settings{};                               // replace those of every topic
  std::map<std::string, manage::SettingValues> topic_settings{};  // replace those in turn, by the topic's new name
  Renames renames{};
  std::set<std::string> accepted{};  // among kRestoreKinds
  bool skip_existing = false;
  /// Topics are restored even if they lose the protection of their ACLs.
  bool allow_public = false;
  /// Objects are checked only as they are restored, and not also before the first change.
  bool single_pass = false;
  /// What is whole in damaged objects is restored.
  bool salvage = false;
  bool dry_run = false;

  bool is_whole() const { return topics.is_all(); }
  /// Puts the given settings into those of a topic.
  void apply_settings(const std::string& topic, manage::SettingValues& values) const;
};
struct Restored {
  int64_t number = 0;
  WallMillis time_ms = 0;
  std::vector<std::string> topics{};
  int64_t groups = 0, bytes = 0;
  std::vector<Gap> gaps{};
  copy::Review review{};
};
/// Gathers, plans, and acts unless there is an objection. That is an error, except in a dry run, whose review has it.
/// After an error, the same call continues.
Result<Restored> restore_backup(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                const RestoreOptions& options);

}  // namespace weir::backup
