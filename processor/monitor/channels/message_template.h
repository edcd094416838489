#pragma once
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/channels/notification.h"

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

 private:
  friend class MessageTemplate;
  struct Parsed;
  std::shared_ptr<const Parsed> parsed_;  // null: the built-in ones
};

/// In `html`, values are escaped for the place where they stand, as by Go's html/template.
enum class Markup : uint8_t { text, html };

/// A text of a notification: a template of Go with the data and the functions of Alertmanager
/// (docs/monitor/templates.md).
class MessageTemplate {
 public:
  /// Errors: invalid_argument, also if a trial with a notification meets a field or a template that does not exist.
  static Result<MessageTemplate> parse(const std::string& text, const TemplateSet& set = {},
                                       Markup markup = Markup::text);
  /// At most 1 MiB, cut between characters. Errors: invalid_argument if the template fails with this notification.
  Result<std::string> expand(const Notification& notification, const std::string& external_url) const;
  /// The same, but a failure gives "<error expanding template: …>".
  std::string render(const Notification& notification, const std::string& external_url) const;

 private:
  Result<std::string> run(const Notification& notification, const std::string& external_url) const;

  TemplateSet set_;  // with the text under the name ""
  Markup markup_ = Markup::text;
};

/// What all alerts of a notification have in common.
Labels common(const std::vector<Notification::Item>& alerts, Labels Alert::*part);
bool fires(const Notification& notification);

}  // namespace weir::processor::alert
