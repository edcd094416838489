#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/manage/groups.h"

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

/// Consumers that commit no offsets and belong to no group cannot be found. Errors: unknown_topic_or_partition.
Result<TopicUsage> topic_usage(Survey& survey, const std::string& topic);

}  // namespace weir::manage
