#pragma once
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "base/auth/rights.h"
#include "broker/diagnosis/refusals/recent_rate.h"

namespace weir::broker {

/// Finds the users and hosts that keep making anew what a client should make once. Client ids do not matter, since many
/// are random. Pure.
class Churn {
 public:
  enum class Of : uint8_t { producers, connections };
  static constexpr size_t kSeriesMax = 1000;

  struct Series {
    Of of = Of::producers;
    auth::Identity who;
    std::string client_id{};  // the latest
    RecentRate rate{};
    int64_t count = 0;         // since the rate became high
    MonoTime since{}, last{};  // the first and the last of those
    MonoTime seen{};

    /// It has gone on for longer, and has made more, than a script that starts clients in a loop.
    bool is_endless() const;
  };

  void add(Of of, const auth::Identity& who, const std::string& client_id, MonoTime now);
  /// Forgets the series that have ended.
  void tick(MonoTime now);
  /// The series that are worth a note, at least.
  std::vector<const Series*> lasting(MonoTime now) const;

 private:
  std::map<std::tuple<Of, std::string, std::string>, Series> series_;
};

}  // namespace weir::broker
