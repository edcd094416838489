#include "tools/admin/manage/groups.h"

#include <algorithm>
#include <any>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/wire/messages/consumer_group_describe.h"
#include "base/wire/messages/consumer_protocol_assignment.h"
#include "base/wire/messages/delete_groups.h"
#include "base/wire/messages/describe_groups.h"
#include "base/wire/messages/describe_share_group_offsets.h"
#include "base/wire/messages/list_groups.h"
#include "base/wire/messages/offset_fetch.h"
#include "base/wire/messages/share_group_describe.h"
#include "base/wire/messages/streams_group_describe.h"
#include "base/wire/messages/weir_call.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"

namespace weir::manage {
namespace {

constexpr size_t kGroupsPerRequest = 200;

/// Groups of one coordinator. The first question of a kind is asked for all of them.
class GroupBatch {
 public:
  GroupBatch(client::Connection& to, std::vector<std::string> groups) : coordinator(to), names_(std::move(groups)) {}

  /// `add(request, name)` puts a group into the request.
  template <class Request, class Response, class Add>
  Result<Response*> response(const Add& add, int16_t version_max = Request::kMaxVersion) {
    std::any& known = responses_[Request::kApiKey];
    if (!known.has_value()) {
      Request request;
      for (const std::string& name : names_) add(request, name);
      known = coordinator.call<Request, Response>(request, version_max);
    }
    auto& result = std::any_cast<Result<Response>&>(known);
    if (!result) return result.error();
    return &*result;
  }

  client::Connection& coordinator;

 private:
  const std::vector<std::string> names_;
  std::map<int16_t, std::any> responses_;
};

/// Reads one group from its coordinator.
class GroupReader {
 public:
  GroupReader(GroupBatch& batch, Group& group) : batch_(batch), group_(group) {}

  Status read() {
    TRY(read_members());
    TRY(group_.is_share() ? read_start_offsets() : read_commits());
    if (group_.state == "Dead" && partitions_.empty())
      return Error(ErrorCode::group_id_not_found, "client", group_.name);
    for (auto& [tp, partition] : partitions_) group_.partitions.push_back(std::move(partition));
    group_.described = true;
    return {};
  }

 private:
  GroupPartition& partition(const std::string& topic, PartitionId index) {
    const TopicPartition tp{topic, index};
    return partitions_.try_emplace(tp, GroupPartition{tp}).first->second;
  }
  void assign(const std::string& topic, const std::vector<int32_t>& indexes, const std::string& client_id) {
    for (const PartitionId index : indexes) partition(topic, index).client_id = client_id;
  }

  template <class Found, class Member>
  void assign_to(const Found& /*group*/, const Member& member) {
    for (const auto& t : member.assignment.topic_partitions) assign(t.topic_name, t.partitions, member.client_id);
  }
  /// The input partitions of the member's active tasks.
  void assign_to(const wire::StreamsGroupDescribeResponse::DescribedGroup& group,
                 const wire::StreamsGroupDescribeResponse::Member& member) {
    if (!group.topology || !group.topology->subtopologies) return;
    for (const auto& subtopology : *group.topology->subtopologies) {
      for (const wire::StreamsTaskIds& tasks : member.assignment.active_tasks) {
        if (tasks.subtopology_id != subtopology.subtopology_id) continue;
        for (const std::string& topic : subtopology.source_topics) assign(topic, tasks.partitions, member.client_id);
        for (const wire::StreamsTopicInfo& topic : subtopology.repartition_source_topics)
          assign(topic.name, tasks.partitions, member.client_id);
      }
    }
  }

  template <class Found>
  Result<Found> own_entry(std::vector<Found>& all) {
    const auto found = std::ranges::find(all, group_.name, &Found::group_id);
    if (found == all.end()) return failed("the response names no group", ErrorCode::malformed);
    return *found;
  }

  template <class Request, class Response, class Add>
  auto ask_about_group(const Add& add) -> Result<typename decltype(Response::groups)::value_type> {
    TRY_ASSIGN(Response * response, (batch_.response<Request, Response>(add)));
    TRY_ASSIGN(auto found, own_entry(response->groups));
    TRY(client::answered(found.error_code, "group " + group_.name, found.error_message));
    return found;
  }

  /// A consumer, share or streams group.
  template <class Request, class Response>
  Status read_as(const char* protocol_type) {
    const auto add = [](Request& request, const std::string& name) { request.group_ids.push_back(name); };
    TRY_ASSIGN(const auto found, (ask_about_group<Request, Response>(add)));
    group_.state = found.group_state;
    group_.protocol_type = protocol_type;
    if constexpr (requires { found.assignor_name; }) group_.protocol = std::optional(found.assignor_name).value_or("");
    for (const auto& m : found.members) {
      group_.members.push_back({m.member_id, m.client_id, m.client_host, {}});
      if constexpr (requires { m.instance_id; }) group_.members.back().instance_id = m.instance_id;
      assign_to(found, m);
    }
    return {};
  }

  Status read_members() {
    const auto classic = ask_about_group<wire::DescribeGroupsRequest, wire::DescribeGroupsResponse>(
        [](auto& request, const std::string& name) { request.groups.push_back(name); });
    if (classic.code() == ErrorCode::group_id_not_found) {
      Status other = read_as<wire::ConsumerGroupDescribeRequest, wire::ConsumerGroupDescribeResponse>("consumer");
      if (other.code() == ErrorCode::group_id_not_found)
        other = read_as<wire::ShareGroupDescribeRequest, wire::ShareGroupDescribeResponse>("share");
      if (other.code() == ErrorCode::group_id_not_found)
        other = read_as<wire::StreamsGroupDescribeRequest, wire::StreamsGroupDescribeResponse>("streams");
      if (other || error_is_retriable(other.code())) return other;
    }
    if (!classic) return classic.error();
    group_.state = classic->group_state;
    group_.protocol_type = classic->protocol_type;
    group_.protocol = classic->protocol_data;
    for (const auto& m : classic->members) {
      group_.members.push_back({m.member_id, m.client_id, m.client_host, m.group_instance_id});
      if (classic->protocol_type != "consumer") continue;
      if (const auto assignment = wire::decode_versioned<wire::ConsumerProtocolAssignment>(m.member_assignment))
        for (const auto& t : assignment->assigned_partitions) assign(t.topic, t.partitions, m.client_id);
    }
    return {};
  }

  Status read_commits() {
    using Request = wire::OffsetFetchRequest;
    using Response = wire::OffsetFetchResponse;
    // Version 8: topics by name; no list means all. Earlier versions take only one group.
    if (!batch_.coordinator.has_api(Request::kApiKey, 8)) {
      TRY_ASSIGN(const auto single, (batch_.coordinator.call<Request, Response>({group_.name, std::nullopt})));
      return take_commits(single);
    }
    const auto add = [](Request& request, const std::string& name) {
      request.groups.push_back({.group_id = name, .topics = std::nullopt});
    };
    TRY_ASSIGN(Response * response, (batch_.response<Request, Response>(add, 8)));
    TRY_ASSIGN(const auto found, own_entry(response->groups));
    return take_commits(found);
  }

  template <class Found>
  Status take_commits(const Found& response) {
    TRY(client::answered(response.error_code, "group " + group_.name));
    for (const auto& t : response.topics) {
      for (const auto& p : t.partitions) {
        TRY(client::answered(p.error_code, TopicPartition{t.name, p.partition_index}.to_string()));
        if (p.committed_offset >= 0) partition(t.name, p.partition_index).committed = p.committed_offset;
      }
    }
    return {};
  }

  Status read_start_offsets() {
    using Request = wire::DescribeShareGroupOffsetsRequest;
    if (!batch_.coordinator.has_api(Request::kApiKey)) return {};
    const auto add = [](Request& request, const std::string& name) { request.groups.push_back({name, std::nullopt}); };
    TRY_ASSIGN(const auto found, (ask_about_group<Request, wire::DescribeShareGroupOffsetsResponse>(add)));
    for (const auto& t : found.topics) {
      for (const auto& p : t.partitions) {
        TRY(client::answered(p.error_code, TopicPartition{t.topic_name, p.partition_index}.to_string()));
        GroupPartition& own = partition(t.topic_name, p.partition_index);
        if (p.start_offset >= 0) own.committed = p.start_offset;
        if (own.committed && p.lag >= 0)
          own.lag = p.lag;  // it leaves out what was acknowledged beyond the start offset
      }
    }
    return {};
  }

  GroupBatch& batch_;
  Group& group_;
  std::map<TopicPartition, GroupPartition> partitions_;
};

/// Adds the groups, which have one coordinator, with their members and commits.
void read_groups(Survey& survey, const std::vector<Group>& listed, std::vector<Group>& out) {
  if (listed.empty()) return;
  std::vector<std::string> names(listed.size());
  std::ranges::transform(listed, names.begin(), &Group::name);
  const auto coordinator = survey.node(listed[0].coordinator);
  std::optional<GroupBatch> batch;
  if (coordinator) batch.emplace(**coordinator, std::move(names));
  for (const Group& bare : listed) {
    Group group = bare;
    const Status read = batch ? GroupReader(*batch, group).read() : Status(coordinator.error());
    if (read.code() == ErrorCode::group_id_not_found) continue;  // it was deleted meanwhile
    out.push_back(read ? std::move(group) : Group(bare));
  }
}

/// Consumers need not commit past markers and aborted records. A node that can tell says where nothing else is left.
void leave_out_markers(Survey& survey, std::vector<Group>& groups) {
  struct Drained {
    std::string group;
    TopicPartition tp;
    Offset committed = 0, end = 0;
    void fields(JsonFields& v) const {
      v.field("group", group).field("topic", tp.topic).field("partition", tp.partition).field("committed", committed);
      v.field("end", end);
    }
  };
  const auto lagging = std::ranges::find_if(groups, [](const Group& g) { return g.lag().records > 0; });
  if (lagging == groups.end()) return;
  const auto node = survey.client().coordinator(lagging->name);
  if (!node || !(*node)->has_api(wire::WeirCallRequest::kApiKey)) return;
  const auto response = (*node)->call<wire::WeirCallRequest, wire::WeirCallResponse>(
      {"GET", "/v1/drained", "", "", {}});
  std::vector<Drained> all;
  if (!response || !JsonFields::parse(std::string(response->body.begin(), response->body.end()),
                                      JsonFields::Check::none, [&](JsonFields& v) { v.field("positions", all); }))
    return;
  for (const Drained& at : all)
    for (Group& group : std::ranges::equal_range(groups, at.group, {}, &Group::name))
      for (GroupPartition& p : std::ranges::equal_range(group.partitions, at.tp, {}, &GroupPartition::tp))
        if (p.committed == at.committed && p.end <= at.end) p.lag = 0;
}

void add_lag(Survey& survey, std::vector<Group>& groups) {
  std::set<std::string> names;
  for (const Group& group : groups)
    for (const GroupPartition& p : group.partitions) names.insert(p.tp.topic);
  if (names.size() > 1) (void)survey.client().metadata(std::vector(names.begin(), names.end()));  // the client keeps it
  Survey::Partitions all;
  for (Group& group : groups) {
    Survey::Partitions known;
    for (const GroupPartition& p : group.partitions) known.insert(p.tp);
    for (const std::string& topic : group.topics()) {
      // A deleted topic has no partitions, but its commits are still shown.
      const auto partitions = survey.client().partitions_of(topic);
      if (!partitions) continue;
      all.insert(partitions->begin(), partitions->end());
      for (const TopicPartition& tp : *partitions)
        if (!known.contains(tp)) group.partitions.push_back({tp});
    }
    std::ranges::sort(group.partitions, {}, &GroupPartition::tp);
  }
  const Offsets starts = survey.offsets(all, Survey::Position::start);
  const Offsets ends = survey.offsets(all, Survey::Position::end);
  for (Group& group : groups) {
    for (GroupPartition& p : group.partitions) {
      p.end = offset_in(ends, p.tp);
      const auto start = offset_in(starts, p.tp);
      if (!start || !p.end) continue;
      const int64_t unread = std::max<int64_t>(0, *p.end - std::max(*start, p.committed.value_or(0)));
      (p.committed ? p.lag : p.uncommitted) = std::min(unread, p.lag.value_or(unread));
    }
  }
  leave_out_markers(survey, groups);
}

}  // namespace

std::string LagTotal::text() const {
  std::string known = incomplete ? "unknown" : "-";
  if (records) known = (incomplete ? "at least " : "") + grouped(*records);
  if (uncommitted == 0) return known;
  return fmt::format("{}up to {} in {} without a commit", known == "-" ? "" : known + " + ", grouped(uncommitted),
                     count_text(without_commit, "partition"));
}

LagTotal Group::lag() const {
  LagTotal total;
  total.incomplete = !described;
  for (const GroupPartition& p : partitions) {
    if (p.lag) total.records = total.records.value_or(0) + *p.lag;
    total.without_commit += p.committed ? 0 : 1;
    total.uncommitted += p.uncommitted.value_or(0);
    total.incomplete = total.incomplete || !(p.lag || p.uncommitted);
  }
  return total;
}

std::vector<std::string> Group::topics() const {
  std::set<std::string> names;
  for (const GroupPartition& p : partitions) names.insert(p.tp.topic);
  return {names.begin(), names.end()};
}

Result<Group> find_group(client::Client& client, const std::string& name) {
  return admin(client, [&]() -> Result<Group> {
    TRY_ASSIGN(client::Connection * coordinator, client.coordinator(name));
    Group group;
    group.name = name;
    GroupBatch batch(*coordinator, {name});
    TRY(GroupReader(batch, group).read());
    return group;
  });
}

std::map<std::string, Result<Group>> describe_groups(Survey& survey, const std::set<std::string>& names) {
  std::map<std::string, Result<Group>> out;
  std::vector<Group> found;
  for (const std::string& name : names) {
    if (auto group = find_group(survey.client(), name))
      found.push_back(std::move(*group));
    else
      out.emplace(name, group.error());
  }
  add_lag(survey, found);
  for (const Group& group : found) out.emplace(group.name, group);
  return out;
}

Result<Group> describe_group(Survey& survey, const std::string& name) {
  return describe_groups(survey, {name}).at(name);
}

Result<std::vector<Group>> list_groups(Survey& survey, const std::set<std::string>& topics) {
  std::vector<Group> groups;
  TRY_ASSIGN(const auto nodes, survey.nodes());
  for (const BrokerId node : nodes) {
    auto listed = survey.ask<wire::ListGroupsRequest, wire::ListGroupsResponse>(node, {});
    while (listed && listed->error_code != 0 && survey.pause())
      listed = survey.ask<wire::ListGroupsRequest, wire::ListGroupsResponse>(node, {});
    if (!listed) {
      survey.note_gap(fmt::format("the groups of node {} are left out: {}", node, explain(listed.error())));
      continue;
    }
    TRY(client::answered(listed->error_code, fmt::format("groups of node {}", node)));
    std::map<std::string, std::vector<Group>> by_type;  // each takes other requests
    for (const auto& g : listed->groups) {
      std::vector<Group>& batch = by_type[g.group_type];
      batch.push_back({g.group_id, g.group_state, g.protocol_type, "", g.group_type, node, false, {}, {}});
      if (batch.size() == kGroupsPerRequest) read_groups(survey, std::exchange(batch, {}), groups);
    }
    for (const auto& [type, batch] : by_type) read_groups(survey, batch, groups);
  }
  // With Describe on the cluster, ListGroups also names the groups that the user may not describe.
  if (const auto unknown = std::ranges::count(groups, false, &Group::described); unknown > 0) {
    survey.note_gap(
        fmt::format("the offsets of {} are unknown: they need Describe on the group, and a coordinator that responds",
                    count_text(unknown, "group")));
  }
  if (!topics.empty()) {
    for (Group& group : groups)
      std::erase_if(group.partitions, [&](const auto& p) { return !topics.contains(p.tp.topic); });
    std::erase_if(groups, [](const Group& group) { return group.partitions.empty(); });
  }
  std::ranges::sort(groups, {}, &Group::name);
  add_lag(survey, groups);
  return groups;
}

Status delete_group(client::Client& client, const std::string& name) {
  return admin(client, [&]() -> Status {
    wire::DeleteGroupsRequest request;
    request.groups_names = {name};
    TRY_ASSIGN(const auto response,
               (client.call_coordinator<wire::DeleteGroupsRequest, wire::DeleteGroupsResponse>(name, request)));
    for (const auto& r : response.results) TRY(client::answered(r.error_code, "group " + r.group_id));
    return {};
  });
}

}  // namespace weir::manage
