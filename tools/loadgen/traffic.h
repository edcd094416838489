#pragma once
#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace weir::loadgen {

struct TrafficOptions {
  double rate = 500;   // requests per second, averaged over a day
  double day_s = 120;  // traffic rises and falls once in this time
  uint64_t seed = 1;
  std::string failing;  // a service that fails for kFailureSeconds; empty: none
  double fail_at_s = 0;
};
inline constexpr double kFailureSeconds = 30;

struct Request {
  double at_s = 0;  // since the start of the traffic
  std::string_view service, endpoint;
  int status = 200;
  int64_t duration_ms = 0;
  unsigned user = 0;

  /// {"ts","service","endpoint","status","duration_ms","user"}
  std::string json(int64_t wall_ms) const;
};

/// The requests of a small web shop, determined by the options alone. Each service has its own share of the traffic and
/// its own lognormal latency. The only incident is the failure that the options ask for; otherwise errors stay below
/// the threshold of examples/alerts/rules.yml.
class Traffic {
 public:
  explicit Traffic(TrafficOptions options);
  /// Times never decrease.
  Request next();

  static std::vector<std::string> service_names();

 private:
  double uniform();
  size_t pick_service();
  int pick_status(size_t service, bool failing);

  TrafficOptions options_;
  std::mt19937_64 random_;
  std::vector<int> since_error_;  // requests, by service
  double clock_s_ = 0;
};

}  // namespace weir::loadgen
