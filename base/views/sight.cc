#include "base/views/sight.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/views/event_text.h"

namespace weir::service {
namespace {

using auth::Operation;
using auth::ResourceType;

constexpr size_t kTopicsRememberedMax = 100'000;

std::vector<std::string> denied_among(const auth::Rights& rights, std::initializer_list<Operation> operations,
                                      ResourceType type, std::string_view name) {
  std::vector<std::string> out;
  for (const Operation operation : operations)
    if (!rights.may_each(operation, type, name)) out.emplace_back(name_of(operation));
  return out;
}

/// What Kafka's metadata tells every client, whether the node responds, and where its dashboard is.
NodeView without_figures(const NodeView& n) {
  return {.id = n.id,
          .host = n.host,
          .port = n.port,
          .http = n.http,
          .rack = n.rack,
          .alive = n.alive,
          .fenced = n.fenced,
          .controller = n.controller,
          .voter = n.voter,
          .broker = n.broker,
          .silent_ms = n.silent_ms,
          .safe_mode = n.safe_mode};
}

}  // namespace

bool Sight::lacks(const Denied& denied, Operation operation) {
  return std::ranges::count(denied, name_of(operation)) > 0;
}

const Sight::Denied& Sight::denied_on(std::string_view topic) {
  if (const auto known = topics_.find(topic); known != topics_.end()) return known->second;
  if (topics_.size() >= kTopicsRememberedMax) topics_.clear();
  return topics_[std::string(topic)] = denied_among(
             rights_,
             {Operation::describe, Operation::read, Operation::write, Operation::remove, Operation::alter,
              Operation::describe_configs, Operation::alter_configs},
             ResourceType::topic, topic);
}

bool Sight::sees_cluster(std::string_view resource) const {
  return rights_.may(Operation::describe, ResourceType::cluster, resource);
}

bool Sight::sees_group(std::string_view name) const {
  return rights_.may(Operation::describe, ResourceType::group, name);
}

bool Sight::sees(const JobScope& job) {
  if (unlimited_) return true;
  if (!sees_cluster(auth::kJobs)) return false;
  const auto seen = [this](const std::string& topic) { return sees_topic(topic); };
  const bool known = !job.input_topics.empty() || !job.output_topics.empty();
  return owns(job) ||
         (known && std::ranges::all_of(job.input_topics, seen) && std::ranges::all_of(job.output_topics, seen));
}

bool Sight::reads_inputs(const JobScope& job) {
  const auto reads = [this](const std::string& topic) { return !lacks(denied_on(topic), Operation::read); };
  return !job.input_topics.empty() && std::ranges::all_of(job.input_topics, reads);
}

bool Sight::sees_errors(const JobScope& job) { return unlimited_ || owns(job) || reads_inputs(job); }

bool Sight::sees_rows(const JobScope& job, std::string_view topic) {
  return unlimited_ || (sees(job) && (topic.empty() ? reads_inputs(job) : !lacks(denied_on(topic), Operation::read)));
}

bool Sight::sees(const EventView& event) {
  if (unlimited_) return true;
  if (event.kind == EventKind::job_state) return sees(event.scope);
  if (event.kind == EventKind::alert) return sees_cluster(auth::kRules);
  if (event.kind == EventKind::drill) return sees_cluster(auth::kDrills);
  if (event.kind == EventKind::problem) return sees_cluster();
  if (!is_about_partitions(event.kind) && !is_about_topics(event.kind)) return event.kind != EventKind::other;
  return std::ranges::any_of(event.topics, [this](const std::string& topic) { return sees_topic(topic); });
}

std::vector<EventView> Sight::of(const std::vector<EventView>& whole) {
  if (unlimited_) return whole;
  std::vector<EventView> out;
  for (const EventView& event : whole) {
    if (!sees(event)) continue;
    EventView& e = out.emplace_back(event);
    if (e.kind == EventKind::problem && e.reason) {  // only its first sentence, the effect, has no names
      e.reason = e.reason->substr(0, e.reason->find('.') + 1);
      e.subject.reset();
    } else if (e.reason && e.state != "handed_over" && !sees_errors(e.scope)) {
      e.reason = kHiddenReason;
    }
    const bool may_have_more = e.topics.size() >= kEventTopicsMax;
    if (std::erase_if(e.topics, [this](const std::string& topic) { return !sees_topic(topic); }) > 0 || may_have_more) {
      e.count = is_about_topics(e.kind) ? static_cast<int32_t>(e.topics.size()) : 0;
      e.topic = e.topics.size() == 1 ? std::optional(e.topics[0]) : std::nullopt;
    }
    e.text = sentence_of(e);
  }
  return out;
}

ClusterView Sight::of(const ClusterView& whole) {
  if (unlimited_) return whole;
  ClusterView out{whole.cluster_id, whole.local_node, whole.time_ms, whole.nodes, whole.quorum, {}, {}, {}};
  if (!sees_cluster()) {
    std::ranges::transform(out.nodes, out.nodes.begin(), without_figures);
    out.quorum = {.leader = whole.quorum.leader, .leaderless_ms = whole.quorum.leaderless_ms};
  }
  for (const TopicView& topic : whole.topics) {
    if (!sees_topic(topic.name)) continue;
    TopicView& t = out.topics.emplace_back(topic);
    t.denied = denied_on(topic.name);
    // The state of a partition depends on min.insync.replicas, so that stays.
    if (!lacks(t.denied, Operation::describe_configs)) continue;
    t.retention_ms = t.retention_bytes = std::nullopt;
    t.cleanup_policy = t.flush_policy = std::nullopt;
  }
  for (const PartitionView& partition : whole.partitions) {
    if (!sees_topic(partition.topic)) continue;
    for (OpenTransactionView& open : out.partitions.emplace_back(partition).transactions) {
      std::optional<std::string>& id = open.transactional_id;
      if (id && !rights_.may(Operation::describe, ResourceType::transactional_id, *id)) id = kHiddenName;
    }
  }
  out.events = of(whole.events);
  return out;
}

void Sight::leave_out_topics(GroupView& g) {
  if (std::erase_if(g.offsets, [this](const GroupOffsetView& o) { return !sees_topic(o.topic); }) == 0) return;
  g.lag = g.lag_ms = std::nullopt;
  g.uncommitted_records = 0;
  for (const GroupOffsetView& o : g.offsets) {
    if (o.lag) g.lag = g.lag.value_or(0) + *o.lag;
    g.lag_ms = std::max(g.lag_ms, o.lag_ms);
    if (!o.committed && o.log_end) g.uncommitted_records += *o.log_end - o.log_start.value_or(0);
  }
  g.lag_partial = true;
  for (GroupMemberView& member : g.members)
    member.partitions = static_cast<int32_t>(
        std::ranges::count(g.offsets, member.member_id, &GroupOffsetView::member_id));
  g.read_rate = g.write_rate = std::nullopt;
  g.trend.clear();
  if (g.lag.value_or(0) == 0) g.backlog.reset();
  if (!g.backlog) return;
  std::erase_if(g.backlog->places, [this](const BacklogView::Place& at) { return !sees_topic(at.topic); });
  g.backlog->partitions = std::ssize(g.backlog->places);
  g.backlog->records = *g.lag;
}

GroupsView Sight::of(const GroupsView& whole) {
  if (unlimited_) return whole;
  GroupsView out{whole.time_ms, {}};
  for (const GroupView& group : whole.groups) {
    if (!sees_group(group.group_id)) continue;
    GroupView& g = out.groups.emplace_back(group);
    g.denied = denied_among(rights_, {Operation::read, Operation::remove}, ResourceType::group, g.group_id);
    g.rebalance_reason.clear();  // clients write it, and name their topics in it
    if (g.departure) g.departure->reason.clear();
    if (!g.dead_letter_topic.empty() && !sees_topic(g.dead_letter_topic)) g.dead_letter_topic.clear();
    leave_out_topics(g);
  }
  return out;
}

void Sight::hide_texts(const JobScope& job, std::optional<std::string>& error, std::optional<JobWait>& wait,
                       std::vector<JobWarning>& warnings) {
  if (sees_errors(job)) return;
  if (error) error = kHiddenReason;
  if (wait) wait->text = wait->summary();
  for (JobWarning& warning : warnings) {
    if (warning.kind == WarningKind::job) continue;
    const char* source = warning.kind == WarningKind::sink ? "one of its sinks" : "it";
    warning.text = fmt::format("{} has a warning; {}", source, kHiddenReason);
  }
}

JobsView Sight::of(const JobsView& whole) {
  if (unlimited_) return whole;
  JobsView out{whole.time_ms, {}, whole.current};
  for (const JobView& job : whole.jobs) {
    const JobScope scope = job.scope();
    if (!sees(scope)) continue;
    JobView& j = out.jobs.emplace_back(job);
    if (std::erase_if(j.inputs, [this](const JobInputView& in) { return !sees_topic(in.topic); }) > 0)
      j.lag = j.lag_ms = std::nullopt;
    if (j.handover && !sees_group(j.handover->group)) j.handover->group.clear();
    hide_texts(scope, j.error, j.wait, j.warnings);
    if (!j.progress.restart_reason.empty() && !sees_errors(scope)) j.progress.restart_reason = kHiddenReason;
  }
  return out;
}

DiagnosisView Sight::of(const DiagnosisView& whole) {
  if (unlimited_) return {whole.problems, whole.incidents, whole.mutes};
  return whole.reduce ? whole.reduce(whole, *this) : DiagnosisView();
}

std::vector<std::string> Sight::denied() const {
  std::vector<std::string> out;
  const auto add = [&](std::initializer_list<Operation> operations, std::string_view resource) {
    for (const std::string& operation : denied_among(rights_, operations, ResourceType::cluster, resource))
      out.push_back(fmt::format("{} {}", operation, resource));
  };
  add({Operation::describe, Operation::alter, Operation::alter_configs}, auth::kCluster);
  for (const std::string_view resource : auth::kOwnResources) add({Operation::describe, Operation::alter}, resource);
  if (!rights_.may(Operation::create, ResourceType::cluster, auth::kCluster) &&
      !rights_.may_some(Operation::create, ResourceType::topic))
    out.emplace_back("Create Topic");
  return out;
}

}  // namespace weir::service
