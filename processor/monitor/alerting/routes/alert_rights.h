#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/service/owner.h"
#include "processor/monitor/alert/rule_set.h"
#include "processor/monitor/host/series_rights.h"
#include "processor/monitor/notify/notifier.h"

namespace weir::processor::alert {

inline constexpr const char* kHiddenMissingData = "a series that it needs has no current samples";

/// What one user sees of the alerts (docs/operate/owners.md). Serves one request, on the monitor thread.
class AlertViewer {
 public:
  /// Sees everything.
  AlertViewer() = default;
  explicit AlertViewer(std::shared_ptr<monitor::SeriesRights> rights) : rights_(std::move(rights)) {}

  /// For an Alert or a RuleAlert.
  template <class AnyAlert>
  bool sees(const AnyAlert& alert) const {
    return !rights_ || rights_->sees(alert.sources, alert.labels);
  }
  /// Those that the user sees, without what they tell about the others.
  std::vector<Notifier::Status> of(std::vector<Notifier::Status> all) const;
  /// The rule's `problem`. An error may quote labels, so only the rule's owner gets its text.
  std::string problem_of(const ActiveRule& rule) const;
  /// Why the rule finds no data. Only its owner learns which metrics there are. Precondition: it has `missing`.
  std::string missing_data_of(const ActiveRule& rule) const;
  /// A sentence on why the rule cannot fire although it is evaluated; empty if it can, or does.
  std::string why_it_cannot_fire(const ActiveRule& rule) const;

 private:
  bool owns(const ActiveRule& rule) const;

  std::shared_ptr<monitor::SeriesRights> rights_;
};

/// What sending needs.
service::Access access_of(const Channel& channel);
service::Access access_of(const NotifyConfig& config);

}  // namespace weir::processor::alert
