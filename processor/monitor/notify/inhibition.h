#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/monitor/alert/alert.h"
#include "processor/monitor/channels/notify_config.h"

namespace weir::processor::alert {

/// Which alerts mute which others at one moment. Finding the sources once makes a flush of many alerts linear.
class Inhibition {
 public:
  Inhibition() = default;
  /// `alerts`: by fingerprint. `rules` outlives this object.
  Inhibition(const std::vector<InhibitRule>& rules, const std::map<std::string, Alert>& alerts, int64_t now);

  /// The fingerprints of alerts that mute one with these labels, at most one for each rule.
  std::vector<std::string> muting(const Labels& labels) const;
  /// Whether the same alerts would give the same result at this time.
  bool holds_at(int64_t time_ms) const { return from_ms_ <= time_ms && time_ms < until_ms_; }
  /// Whether a start or an end of this alert could change the result.
  bool depends_on(const Labels& labels) const;
  /// Whether it may count an alert that ends at this time (0: never) as firing.
  bool may_count(int64_t ends_ms) const { return ends_ms == 0 || ends_ms > from_ms_; }

 private:
  /// Firing sources by the values of the labels that have to be equal.
  struct Sources {
    const InhibitRule* rule = nullptr;
    std::map<std::string, std::string> all;
    std::map<std::string, std::string> one_sided;  // those that are not targets of the same rule
  };
  std::vector<Sources> sources_;
  int64_t from_ms_ = INT64_MIN, until_ms_ = INT64_MIN;  // no source ends in between
};

}  // namespace weir::processor::alert
