#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/survey.h"

/// Groups of all types, with their positions and lag.
namespace weir::manage {

struct GroupMember {
  std::string member_id, client_id, host;
  std::optional<std::string> instance_id;
  template <class V>
  void fields(V& v) const {
    v.field("member_id", member_id).field("client_id", client_id).field("host", host).field("instance_id", instance_id);
  }
};

struct GroupPartition {
  TopicPartition tp;
  std::optional<Offset> committed{};  // For a share group, this is its start offset.
  std::optional<Offset> end{};
  std::optional<int64_t> lag{};          // nullopt without a commit
  std::optional<int64_t> uncommitted{};  // only without a commit: all records, any of which may be unread
  std::optional<std::string> client_id{};
  template <class V>
  void fields(V& v) const {
    v.field("topic", tp.topic).field("partition", tp.partition).field("committed", committed).field("end", end);
    v.field("lag", lag).field("client_id", client_id);
  }
};

struct LagTotal {
  std::optional<int64_t> records;  // Counts only the partitions that have a commit.
  int32_t without_commit = 0;      // partitions
  int64_t uncommitted = 0;         // their records
  bool incomplete = false;         // some offsets are unknown

  /// "1,204", "at least 17", "45 + up to 900 in 2 partitions without a commit"
  std::string text() const;
  template <class V>
  void fields(V& v) const {
    v.field("lag", records).field("lag_partial", incomplete || uncommitted > 0);
    v.field("partitions_without_commit", without_commit).field("uncommitted_records", uncommitted);
  }
};

struct Group {
  std::string name, state, protocol_type, protocol;
  std::string type;                  // "classic", "consumer", "share" or "streams"; only list_groups() knows it
  BrokerId coordinator = kNoBroker;  // likewise
  bool described = false;            // false: its members and partitions are unknown
  std::vector<GroupMember> members;
  std::vector<GroupPartition> partitions;

  bool is_share() const { return protocol_type == "share"; }
  LagTotal lag() const;
  std::vector<std::string> topics() const;
};

/// A group's members, commits and assigned partitions, without lag. Errors: group_id_not_found.
Result<Group> find_group(client::Client& client, const std::string& name);
/// The same with lag. The other partitions of its topics are added, because it has yet to read them.
Result<Group> describe_group(Survey& survey, const std::string& name);
std::map<std::string, Result<Group>> describe_groups(Survey& survey, const std::set<std::string>& names);
/// The groups of all coordinators that respond, by name and with lag. With topics: their readers, and only their
/// partitions.
Result<std::vector<Group>> list_groups(Survey& survey, const std::set<std::string>& topics = {});
/// Errors: non_empty_group, group_id_not_found.
Status delete_group(client::Client& client, const std::string& name);

}  // namespace weir::manage
