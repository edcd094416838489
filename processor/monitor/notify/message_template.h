#pragma once
#include <string>
#include <vector>

#include "processor/monitor/alert/alert.h"
#include "processor/monitor/alert/templates.h"

namespace weir::processor::alert {

struct TemplateFile {
  std::string name, text;  // messages mention the name
};

/// The named templates that texts can call: the built-in ones with Alertmanager's names, and those that files define.
/// Immutable, cheap to copy, and usable from any thread.
class TemplateSet {
 public:
  /// A later definition replaces an earlier or a built-in one. Errors: invalid_argument with file and line.
  static Result<TemplateSet> parse(const std::vector<TemplateFile>& files);
};

/// In `html`, values are escaped for the place where they stand, as by Go's html/template.
enum class Markup : uint8_t { text, html };

/// The title or the text of a notification for people. Supports the part of Alertmanager's templates that most
/// configurations use: `{{ .Status }}`, `{{ .Receiver }}`, `{{ .ExternalURL }}`, `{{ .GroupLabels.NAME }}`,
/// `{{ .CommonLabels.NAME }}`, `{{ .CommonAnnotations.NAME }}`, the functions of Template; and `{{ range .Alerts }}` …
/// `{{ end }}`, also over `.Alerts.Firing` and `.Alerts.Resolved`, with `.Status`, `.Labels.NAME`, `.Annotations.NAME`.
class MessageTemplate {
 public:
  static constexpr size_t kAlertsMax = 100;  // in a range; others are left out

  /// Errors: invalid_argument, naming the part that is not supported.
  static Result<MessageTemplate> parse(const std::string& text, const TemplateSet& set = {},
                                       Markup markup = Markup::text);
  /// At most 1 MiB, cut between characters. Errors: invalid_argument if the template fails with this notification.
  Result<std::string> expand(const Notification& notification, const std::string& external_url) const;
  /// The same, but a failure gives "<error expanding template: …>".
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
