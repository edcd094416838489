#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/wire/records/user_scram_credential_record.h"

namespace weir::wire {

/// Our own API, with which `weir backup create` finds a consistent point (broker/coordinators/txn/backup_barrier.h).
struct WeirBackupRequest {
  static constexpr int16_t kApiKey = 30007;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  /// A command asks any node for these steps. That node asks all nodes for the ones that follow.
  static constexpr int8_t kHold = 0, kCut = 1, kUsers = 2;
  static constexpr int8_t kHoldHere = 3, kFreezeHere = 4, kReleaseHere = 5;
  static constexpr int32_t kLeaseMsMax = 16'000;

  int8_t step = kHold;
  int64_t id = 0;  // random, and new for each attempt
  int32_t lease_ms = 0;
  int64_t leaders = 0;  // between nodes: a hash of who leads what
  template <class V>
  void fields(V& v) {
    v.field("Step", step);
    v.field("Id", id);
    v.field("LeaseMs", lease_ms);
    v.field("Leaders", leaders);
  }
};

struct WeirBackupResponse {
  static constexpr int16_t kApiKey = 30007;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  struct Partition {
    std::string topic;
    Uuid topic_id;
    int32_t partition = 0, leader_epoch = 0;
    int64_t start = 0, last_stable = 0, end = 0;
    template <class V>
    void fields(V& v) {
      v.field("Topic", topic);
      v.field("TopicId", topic_id);
      v.field("Partition", partition);
      v.field("LeaderEpoch", leader_epoch);
      v.field("Start", start);
      v.field("LastStable", last_stable);
      v.field("End", end);
    }
  };

  int16_t error_code = 0;
  std::string error_message{};
  int64_t time_ms = 0, next_producer_id = 0;
  std::vector<Partition> partitions{};
  std::vector<UserScramCredentialRecord> users{};
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("ErrorMessage", error_message);
    v.field("TimeMs", time_ms);
    v.field("NextProducerId", next_producer_id);
    v.field("Partitions", partitions);
    v.field("Users", users);
  }
};

}  // namespace weir::wire
