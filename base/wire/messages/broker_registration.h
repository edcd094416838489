#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/quorum_structs.h"

namespace weir::wire {

/// A broker joins the cluster under a new incarnation and gets its broker epoch (KIP-631).
struct BrokerRegistrationRequest {
  static constexpr int16_t kApiKey = 62;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 4;
  static constexpr int16_t kFlexibleSince = 0;

  using Listener = RegisteredListener;
  using Feature = RegisteredFeature;

  struct Log {
    std::string topic;
    int32_t partition = 0;
    bool operator==(const Log&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Topic", topic);
      v.field("Partition", partition);
    }
  };

  int32_t broker_id = 0;
  std::string cluster_id;
  weir::Uuid incarnation_id;
  std::vector<Listener> listeners;
  std::vector<Feature> features;
  std::optional<std::string> rack{std::in_place};
  bool is_migrating_zk_broker = false;
  std::vector<weir::Uuid> log_dirs;
  int64_t previous_broker_epoch = -1;
  // Our own extension: the fields of log::Losses.
  std::vector<weir::Uuid> former_log_dirs;
  std::vector<Log> lost_logs, doubtful_logs;
  bool all_logs_doubtful = false;
  bool operator==(const BrokerRegistrationRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("BrokerId", broker_id);
    v.field("ClusterId", cluster_id);
    v.field("IncarnationId", incarnation_id);
    v.field("Listeners", listeners);
    v.field("Features", features);
    v.field("Rack", rack, always().nullable());
    v.field("IsMigratingZkBroker", is_migrating_zk_broker, since(1));
    v.field("LogDirs", log_dirs, since(2));
    v.field("PreviousBrokerEpoch", previous_broker_epoch, since(3));
    v.field("FormerLogDirs", former_log_dirs, always().tagged(10'000));
    v.field("LostLogs", lost_logs, always().tagged(10'001));
    v.field("DoubtfulLogs", doubtful_logs, always().tagged(10'002));
    v.field("AllLogsDoubtful", all_logs_doubtful, always().tagged(10'003));
  }
};

struct BrokerRegistrationResponse {
  static constexpr int16_t kApiKey = 62;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 4;
  static constexpr int16_t kFlexibleSince = 0;

  int32_t throttle_time_ms = 0;
  int16_t error_code = 0;
  int64_t broker_epoch = -1;
  bool operator==(const BrokerRegistrationResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ThrottleTimeMs", throttle_time_ms);
    v.field("ErrorCode", error_code);
    v.field("BrokerEpoch", broker_epoch);
  }
};

}  // namespace weir::wire
