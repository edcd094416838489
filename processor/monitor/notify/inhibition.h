#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/monitor/alert/alert.h"

namespace weir::processor::alert {

/// Which alerts mute which others at one moment. Finding the sources once makes a flush of many alerts linear.
class Inhibition {
 public:
  Inhibition() = default;
  /// `alerts`: by fingerprint. `rules` outlives this object.
  Inhibition(const std::vector<InhibitRule>& rules, const std::map<std::string, Alert>& alerts, int64_t now);

  /// The fingerprints of alerts that mute one with these labels, at most one for each rule.
  std::vector<std::string> muting(const Labels& labels) const;

 private:
  /// Firing sources by the values of the labels that have to be equal.
  struct Sources {
    const InhibitRule* rule = nullptr;
    std::map<std::string, std::string> all;
    std::map<std::string, std::string> one_sided;  // those that are not targets of the same rule
  };
  std::vector<Sources> sources_;
};

}  // namespace weir::processor::alert
