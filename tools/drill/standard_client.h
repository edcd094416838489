#pragma once
#include <atomic>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tools/drill/ack_log.h"
#include "tools/drill/workload.h"

namespace weir::drill {

/// The settings of librdkafka that decide how long a producer waits for a node that is gone.
struct ClientProfile {
  const char* name;  // in the report
  int socket_timeout_ms;
  int metadata_refresh_ms;
};
inline constexpr const char* kWeirClientName = "Weir's own, with a timeout of 1 s";
inline constexpr ClientProfile kStandardClient{"librdkafka with standard timeouts", 60'000, 300'000};
inline constexpr ClientProfile kTunedClient{"librdkafka with the tuned settings", 1000, 500};

struct ClientSettings {
  std::string client;
  std::vector<std::pair<std::string, int>> settings;
};
/// kTunedClient as the settings of librdkafka, and their counterpart in Kafka's Java client.
std::vector<ClientSettings> tuned_settings();

/// The pause before the next attempt, after `failures` in a row, of which the last had this error.
int retry_pause_ms(const ClientProfile& profile, int failures, ErrorCode last);

/// An idempotent producer that times out, backs off and looks for leaders as librdkafka does. It writes a trickle of
/// records, which the drill's checks ignore, to each partition. Each partition has its own thread and connections.
class StandardClient {
 public:
  StandardClient(Target target, const ClientProfile& profile, const Stopwatch& watch);
  ~StandardClient();
  StandardClient(const StandardClient&) = delete;
  StandardClient& operator=(const StandardClient&) = delete;

  const AckLog& acks() const { return acks_; }
  /// The error at which a writer gave up, which makes the figures worthless; `none` until then.
  ErrorCode failure() const { return failure_; }

 private:
  void write(PartitionId partition);

  const Target target_;
  const ClientProfile profile_;
  const Stopwatch& watch_;
  std::atomic<bool> stop_ = false;
  std::atomic<ErrorCode> failure_ = ErrorCode::none;
  AckLog acks_;
  std::vector<std::thread> threads_;
};

}  // namespace weir::drill
