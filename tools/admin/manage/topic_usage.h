#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/groups.h"

namespace weir::manage {

/// What a topic holds and who depends on it.
struct TopicUsage {
  struct Reader {
    std::string group, state;
    LagTotal lag;
    template <class V>
    void fields(V& v) const {
      v.field("group", group).field("state", state);
      lag.fields(v);
    }
  };
  struct Job {
    std::string job, state;
    bool reads = false, writes = false;
    std::optional<int64_t> lag{};
    template <class V>
    void fields(V& v) const {
      v.field("job", job).field("state", state).field("reads", reads).field("writes", writes).field("lag", lag);
    }
  };
  Offsets starts, ends;
  std::optional<int64_t> records;  // by offsets; nullopt if those of a partition are unknown
  std::vector<Reader> groups;
  std::vector<Job> jobs;

  /// "read by group billing, job totals; written by job import". Empty if nobody depends on it.
  std::string users_text() const;
  template <class V>
  void fields(V& v) const {
    v.field("records", records).field("groups", groups).field("jobs", jobs);
  }
};

/// Asks for the groups and the jobs once for all these topics. Consumers that commit no offsets and belong to no group
/// cannot be found.
class TopicUsages {
 public:
  TopicUsages(Survey& survey, const std::vector<std::string>& topics)
      : survey_(survey), topics_(topics.begin(), topics.end()) {}
  /// Errors: unknown_topic_or_partition.
  Result<TopicUsage> of(const std::string& topic);

 private:
  void find_users();

  Survey& survey_;
  const std::set<std::string> topics_;
  std::optional<std::map<std::string, TopicUsage>> users_;
};

inline Result<TopicUsage> topic_usage(Survey& survey, const std::string& topic) {
  return TopicUsages(survey, {topic}).of(topic);
}

}  // namespace weir::manage
