#pragma once
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/auth/rights.h"
#include "base/views/problems.h"
#include "base/views/views.h"

namespace weir::service {

/// Stands for a transactional id that the user may not describe.
inline constexpr const char* kHiddenName = "(hidden)";
/// Stands for a job's error, which may quote a record.
inline constexpr const char* kHiddenReason = "the reason is shown only to users who may read the job's input topics";

/// Reduces views to what one user may see; docs/monitor/dashboard.md lists the rules. It remembers its decisions about
/// topics, so make a new one when the rights' version changes. Not thread-safe.
class Sight {
 public:
  explicit Sight(auth::Rights rights) : rights_(std::move(rights)), unlimited_(rights_.unlimited()) {}
  const auth::Rights& rights() const { return rights_; }
  bool unlimited() const { return unlimited_; }

  /// Describe on the cluster, or on one of Weir's own resources.
  bool sees_cluster(std::string_view resource = auth::kCluster) const;
  bool sees_topic(std::string_view name) { return unlimited_ || !lacks(denied_on(name), auth::Operation::describe); }
  bool sees_group(std::string_view name) const;
  /// Needs Describe on weir:jobs and, of all but the job's owner, on each of its topics.
  bool sees(const JobScope& job);
  bool sees(const EventView& event);
  /// Whether texts of the job that may quote its input are shown: to its owner, and to those who may read that input.
  bool sees_errors(const JobScope& job);
  /// Replaces those texts for all other users. Every view and status of a job passes through here.
  void hide_texts(const JobScope& job, std::optional<std::string>& error, std::optional<JobWait>& wait,
                  std::vector<JobWarning>& warnings);
  /// The result rows that the job writes to `topic`; empty: to another sink.
  bool sees_rows(const JobScope& job, std::string_view topic);

  ClusterView of(const ClusterView& whole);
  GroupsView of(const GroupsView& whole);
  JobsView of(const JobsView& whole);
  DiagnosisView of(const DiagnosisView& whole);
  std::vector<EventView> of(const std::vector<EventView>& whole);

  /// What the user lacks on resources that are not topics or groups: "Alter weir:jobs", "Create Topic".
  std::vector<std::string> denied() const;

 private:
  using Denied = std::vector<std::string>;
  static bool lacks(const Denied& denied, auth::Operation operation);
  const Denied& denied_on(std::string_view topic);
  bool owns(const JobScope& job) const { return job.owner == rights_.who().principal; }
  bool reads_inputs(const JobScope& job);
  void leave_out_topics(GroupView& group);

  auth::Rights rights_;
  bool unlimited_;
  std::map<std::string, Denied, std::less<>> topics_;
};

}  // namespace weir::service
