#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/wire/streams_structs.h"

namespace weir::wire {

/// State, topology, members and tasks of streams groups (KIP-1071).
struct StreamsGroupDescribeRequest {
  static constexpr int16_t kApiKey = 89;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 0;

  std::vector<std::string> group_ids;
  bool include_authorized_operations = false;
  bool include_topology_description = false;
  bool operator==(const StreamsGroupDescribeRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("GroupIds", group_ids);
    v.field("IncludeAuthorizedOperations", include_authorized_operations);
    v.field("IncludeTopologyDescription", include_topology_description, since(1));
  }
};

struct StreamsGroupDescribeResponse {
  static constexpr int16_t kApiKey = 89;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 1;
  static constexpr int16_t kFlexibleSince = 0;

  struct Subtopology {
    std::string subtopology_id;
    std::vector<std::string> source_topics;
    std::vector<std::string> repartition_sink_topics;
    std::vector<StreamsTopicInfo> state_changelog_topics;
    std::vector<StreamsTopicInfo> repartition_source_topics;
    bool operator==(const Subtopology&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("SubtopologyId", subtopology_id);
      v.field("SourceTopics", source_topics);
      v.field("RepartitionSinkTopics", repartition_sink_topics);
      v.field("StateChangelogTopics", state_changelog_topics);
      v.field("RepartitionSourceTopics", repartition_source_topics);
    }
  };

  struct Topology {
    int32_t epoch = 0;
    std::optional<std::vector<Subtopology>> subtopologies;
    bool operator==(const Topology&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Epoch", epoch);
      v.field("Subtopologies", subtopologies, always().nullable());
    }
  };

  struct Assignment {
    std::vector<StreamsTaskIds> active_tasks;
    std::vector<StreamsTaskIds> standby_tasks;
    std::vector<StreamsTaskIds> warmup_tasks;
    bool operator==(const Assignment&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("ActiveTasks", active_tasks);
      v.field("StandbyTasks", standby_tasks);
      v.field("WarmupTasks", warmup_tasks);
    }
  };

  struct Member {
    std::string member_id;
    int32_t member_epoch = 0;
    std::optional<std::string> instance_id;
    std::optional<std::string> rack_id;
    std::string client_id;
    std::string client_host;
    int32_t topology_epoch = 0;
    std::string process_id;
    std::optional<StreamsEndpoint> user_endpoint;
    std::vector<StreamsKeyValue> client_tags;
    std::vector<StreamsTaskOffset> task_offsets;
    std::vector<StreamsTaskOffset> task_end_offsets;
    Assignment assignment;
    Assignment target_assignment;
    bool is_classic = false;
    bool operator==(const Member&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("MemberId", member_id);
      v.field("MemberEpoch", member_epoch);
      v.field("InstanceId", instance_id, always().nullable());
      v.field("RackId", rack_id, always().nullable());
      v.field("ClientId", client_id);
      v.field("ClientHost", client_host);
      v.field("TopologyEpoch", topology_epoch);
      v.field("ProcessId", process_id);
      v.field("UserEndpoint", user_endpoint, always().nullable());
      v.field("ClientTags", client_tags);
      v.field("TaskOffsets", task_offsets);
      v.field("TaskEndOffsets", task_end_offsets);
      v.field("Assignment", assignment);
      v.field("TargetAssignment", target_assignment);
      v.field("IsClassic", is_classic);
    }
  };

  struct Node {
    std::string name;
    int8_t node_type = 0;
    std::vector<std::string> source_topics;
    std::optional<std::string> sink_topic;
    std::vector<std::string> stores;
    std::vector<std::string> successors;
    bool operator==(const Node&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name);
      v.field("NodeType", node_type);
      v.field("SourceTopics", source_topics);
      v.field("SinkTopic", sink_topic, always().nullable());
      v.field("Stores", stores);
      v.field("Successors", successors);
    }
  };

  struct SubtopologyNodes {
    std::string subtopology_id;
    std::vector<Node> nodes;
    bool operator==(const SubtopologyNodes&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("SubtopologyId", subtopology_id);
      v.field("Nodes", nodes);
    }
  };

  struct GlobalStore {
    Node source;
    Node processor;
    bool operator==(const GlobalStore&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Source", source);
      v.field("Processor", processor);
    }
  };

  /// The processors of a topology, which Kafka keeps only with a plugin (KIP-1331).
  struct TopologyDescription {
    std::vector<SubtopologyNodes> subtopologies;
    std::vector<GlobalStore> global_stores;
    bool operator==(const TopologyDescription&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Subtopologies", subtopologies);
      v.field("GlobalStores", global_stores);
    }
  };

  static constexpr int8_t kDescriptionNotStored = 1;

  struct DescribedGroup {
    int16_t error_code = 0;
    std::optional<std::string> error_message;
    std::string group_id;
    std::string group_state;
    int32_t group_epoch = 0;
    int32_t assignment_epoch = 0;
    std::optional<Topology> topology;
    std::vector<Member> members;
    int32_t authorized_operations = INT32_MIN;
    std::optional<TopologyDescription> topology_description;
    int8_t topology_description_status = 0;
    std::optional<std::string> assignor_name;
    bool operator==(const DescribedGroup&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("ErrorCode", error_code);
      v.field("ErrorMessage", error_message, always().nullable());
      v.field("GroupId", group_id);
      v.field("GroupState", group_state);
      v.field("GroupEpoch", group_epoch);
      v.field("AssignmentEpoch", assignment_epoch);
      v.field("Topology", topology, always().nullable());
      v.field("Members", members);
      v.field("AuthorizedOperations", authorized_operations);
      v.field("TopologyDescription", topology_description, since(1).nullable());
      v.field("TopologyDescriptionStatus", topology_description_status, since(1));
      v.field("AssignorName", assignor_name, since(1).nullable());
    }
  };

  int32_t throttle_time_ms = 0;
  std::vector<DescribedGroup> groups;
  bool operator==(const StreamsGroupDescribeResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ThrottleTimeMs", throttle_time_ms);
    v.field("Groups", groups);
  }
};

}  // namespace weir::wire
