#pragma once
#include <string>
#include <vector>

#include "processor/monitor/alert/alert.h"
#include "processor/monitor/alert/templates.h"

namespace weir::processor::alert {

/// The title or the text of a notification for people. Supports the part of Alertmanager's templates that most
/// configurations use: `{{ .Status }}`, `{{ .Receiver }}`, `{{ .ExternalURL }}`, `{{ .GroupLabels.NAME }}`,
/// `{{ .CommonLabels.NAME }}`, `{{ .CommonAnnotations.NAME }}`, the functions of Template; and `{{ range .Alerts }}` …
/// `{{ end }}`, also over `.Alerts.Firing` and `.Alerts.Resolved`, with `.Status`, `.Labels.NAME`, `.Annotations.NAME`.
class MessageTemplate {
 public:
  static constexpr size_t kAlertsMax = 100;  // in a range; others are left out

  /// Errors: invalid_argument, naming the part that is not supported.
  static Result<MessageTemplate> parse(const std::string& text);
  std::string render(const Notification& notification, const std::string& external_url) const;

 private:
  enum class Scope : uint8_t { group, alerts, firing, resolved };
  struct Part {
    Scope scope;
    Template text;
  };
  std::vector<Part> parts_;
};

/// What all alerts of a notification have in common.
Labels common(const std::vector<Notification::Item>& alerts, Labels Alert::*part);
bool fires(const Notification& notification);

}  // namespace weir::processor::alert
