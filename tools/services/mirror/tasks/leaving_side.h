#pragma once
#include "tools/admin/manage/transactions.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {

/// Brings some topics to rest on the side that the applications are leaving.
class LeavingSide {
 public:
  /// `staying`: the other topics that remain in use on that side.
  LeavingSide(TaskRun& run, client::Client& side, const char* where, copy::Topics leaving, copy::Topics staying)
      : run_(run), side_(side), where_(where), leaving_(std::move(leaving)), staying_(std::move(staying)) {}

  /// Looks once, and tells whether a record was written or a group has moved since the last time.
  Result<bool> changed();
  /// Waits until nothing has changed for so long. At the timeout it refuses, and names who is at work.
  Status await(int64_t quiet_ms);
  /// Objects if an application, or an open transaction, also uses topics that stay.
  Status review_split(copy::Review& review);
  /// Those that settle() would abort, as far as this side names them.
  Result<std::vector<manage::Transaction>> open_transactions();
  /// Aborts the open transactions at their coordinators, which fences their producers. If that is not possible, it
  /// waits for them, and then refuses with this advice: they could still be committed.
  Status settle(std::string_view advice);

  /// As last seen.
  const manage::Offsets& ends() const { return ends_; }
  const copy::Groups& groups() const { return groups_; }
  /// The groups that have members, and offsets in these topics.
  std::set<std::string> attached_groups() const;
  /// Those of them that have records left to commit, so that they may still be at work.
  std::set<std::string> groups_with_backlog() const;
  /// Waits until there are no such groups, or until the timeout. Returns false if anything has changed meanwhile.
  Result<bool> await_departures();

 private:
  /// What open transactions hold: records in these topics, or offsets in them.
  struct OpenWork {
    std::set<std::string> places{};
    std::vector<manage::Transaction> transactions{};
  };
  Result<OpenWork> open_work();

  /// "topics that move (a) and topics that stay here (b)", or nothing.
  std::string split_of(const std::set<std::string>& topics) const;

  TaskRun& run_;
  client::Client& side_;
  const char* where_;
  copy::Topics leaving_, staying_;
  manage::Offsets ends_;
  copy::Groups groups_;
  std::set<std::string> written_, moved_;  // topics and groups that have changed lately
};

}  // namespace weir::mirror
