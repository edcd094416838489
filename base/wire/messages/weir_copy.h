#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"

/// Our own APIs for copies of topics (base/util/copy_mark.h). tools/admin/copy/copies.h is their client, and explains
/// them.
namespace weir::wire {

/// For the controller, through any node.
struct WeirCopyTopicsRequest {
  static constexpr int16_t kApiKey = 30005;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  enum Action : int8_t { kBegin, kMark, kRelease };
  struct Setting {
    std::string name;
    std::string value;
    bool operator==(const Setting&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name);
      v.field("Value", value);
    }
  };

  struct Topic {
    std::string name;
    Uuid id;  // this and the rest only for kBegin
    int32_t partitions = 0;
    int16_t replication_factor = -1;
    std::vector<Setting> settings;
    bool operator==(const Topic&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name);
      v.field("Id", id);
      v.field("Partitions", partitions);
      v.field("ReplicationFactor", replication_factor);
      v.field("Settings", settings);
    }
  };

  int8_t action = kBegin;
  std::string mark;
  std::vector<Topic> topics;
  int64_t source_producer_id = -1;  // A release names the source's highest producer id.
  int32_t source_epoch = -1;        // A release names the source's highest leader epoch.
  bool only_wait = false;           // the node changes nothing, and responds when its own metadata shows the change
  std::string replaces;             // For kMark, the topics must have this mark now.
  bool operator==(const WeirCopyTopicsRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Action", action);
    v.field("Mark", mark);
    v.field("Topics", topics);
    v.field("SourceProducerId", source_producer_id);
    v.field("SourceEpoch", source_epoch);
    v.field("OnlyWait", only_wait);
    v.field("Replaces", replaces);
  }
};

struct WeirCopyTopicsResponse {
  static constexpr int16_t kApiKey = 30005;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct Topic {
    int16_t error_code = 0;
    std::string error_message;
    Uuid id;
    bool operator==(const Topic&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("ErrorCode", error_code);
      v.field("ErrorMessage", error_message);
      v.field("Id", id);
    }
  };

  int16_t error_code = 0;
  std::string error_message;
  std::vector<Topic> topics;  // Only kBegin lists topics, in the order of the request.
  bool operator==(const WeirCopyTopicsResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message);
    v.field("Topics", topics);
  }
};

/// For the leader of the partitions: a step of replication/partition/copy.h for each.
struct WeirCopyRecordsRequest {
  static constexpr int16_t kApiKey = 30006;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct Partition {
    std::string topic;
    int32_t partition = 0;
    int64_t expected_end = 0;
    std::optional<BufferChain> batches;
    int64_t skip_to = -1;
    bool end_transactions = false;
    std::vector<int64_t> commit;
    int64_t start = -1;
    bool operator==(const Partition&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Topic", topic);
      v.field("Partition", partition);
      v.field("ExpectedEnd", expected_end);
      v.field("Batches", batches, always().nullable());
      v.field("SkipTo", skip_to);
      v.field("EndTransactions", end_transactions);
      v.field("Commit", commit);
      v.field("Start", start);
    }
  };

  std::string mark;  // empty: the request only asks for the state
  std::vector<Partition> partitions;
  bool operator==(const WeirCopyRecordsRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Mark", mark);
    v.field("Partitions", partitions);
  }
};

struct WeirCopyRecordsResponse {
  static constexpr int16_t kApiKey = 30006;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct Partition {
    int16_t error_code = 0;
    std::string error_message;
    std::string mark;
    int32_t leader_epoch = -1;
    int64_t log_start = -1;
    int64_t last_stable = -1;
    int64_t high_watermark = -1;
    int64_t log_end = -1;
    /// After a release: the first offset that was not copied, or the log start if that is higher.
    int64_t era_start = -1;
    /// Counts only producers that have not expired, and is set only if the request asks for the state.
    int64_t highest_producer_id = -1;
    bool operator==(const Partition&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("ErrorCode", error_code);
      v.field("ErrorMessage", error_message);
      v.field("Mark", mark);
      v.field("LeaderEpoch", leader_epoch);
      v.field("LogStart", log_start);
      v.field("LastStable", last_stable);
      v.field("HighWatermark", high_watermark);
      v.field("LogEnd", log_end);
      v.field("EraStart", era_start);
      v.field("HighestProducerId", highest_producer_id);
    }
  };

  int16_t error_code = 0;
  std::string error_message;
  std::vector<Partition> partitions;  // in the order of the request
  bool operator==(const WeirCopyRecordsResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message);
    v.field("Partitions", partitions);
  }
};

/// For the coordinator of the group.
struct WeirCopyOffsetsRequest {
  static constexpr int16_t kApiKey = 30008;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct Entry {
    std::string topic;
    int32_t partition = 0;
    int64_t offset = -1;  // -1 removes an offset that was copied
    std::string metadata;
    bool operator==(const Entry&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Topic", topic);
      v.field("Partition", partition);
      v.field("Offset", offset);
      v.field("Metadata", metadata);
    }
  };

  std::string mark;
  std::string group;
  std::vector<Entry> offsets;
  bool operator==(const WeirCopyOffsetsRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Mark", mark);
    v.field("Group", group);
    v.field("Offsets", offsets);
  }
};

struct WeirCopyOffsetsResponse {
  static constexpr int16_t kApiKey = 30008;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  int16_t error_code = 0;
  std::string error_message;
  std::vector<int16_t> outcomes;  // an error code for each offset
  bool operator==(const WeirCopyOffsetsResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message);
    v.field("Outcomes", outcomes);
  }
};

}  // namespace weir::wire
