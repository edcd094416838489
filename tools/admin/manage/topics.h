#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/survey.h"

/// Changes of topics. Each returns when its effect is visible (becomes_visible).
namespace weir::manage {

/// Errors: policy_violation for an internal topic. `done` is what the user wanted, such as "emptied".
Status refuse_clusters_own(const std::string& topic, std::string_view done);

/// These partitions of a topic, or all of them. Errors: unknown_topic_or_partition, invalid_argument.
Result<std::vector<TopicPartition>> select_partitions(client::Client& client, const std::string& topic,
                                                      const std::vector<int32_t>& numbers);
/// For each partition of `ends`, the offset of the first record at or after a time (parse_time_ms), or else its end.
Result<Offsets> offsets_at(client::Client& client, const Offsets& ends, const std::string& time);

struct NewTopic {
  std::string name;
  int32_t partitions = -1, replication_factor = -1;  // -1: the cluster's default
  SettingValues settings{};
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("partitions", partitions).field("replication_factor", replication_factor);
    v.field("settings", settings);
  }
};
struct CreatedTopic {
  std::string name;
  Status status;
  int32_t partitions = -1, replication_factor = -1;
};
/// Each topic has its own result.
Result<std::vector<CreatedTopic>> create_topics(client::Client& client, const std::vector<NewTopic>& topics);

/// Returns the result for each name.
Result<std::vector<std::pair<std::string, Status>>> delete_topics(client::Client& client,
                                                                  const std::vector<std::string>& names);

/// Raises the number of partitions of each topic to its total. With `check_only`, nothing is changed.
Status add_partitions(client::Client& client, const std::map<std::string, int32_t>& totals, bool check_only = false);

}  // namespace weir::manage
