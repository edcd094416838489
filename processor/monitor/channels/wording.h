#pragma once
#include <optional>
#include <string>
#include <vector>

#include "processor/monitor/channels/channels.h"
#include "processor/monitor/channels/chat_text.h"

namespace weir::processor::alert {

/// The settings of a notification's channel, and the texts for people that follow from them. After an error, its
/// functions give empty texts, and status() has the first one.
class Wording {
 public:
  Wording(const Notification& n, const std::string& url, const SettingValue& setting, int64_t now)
      : notification(n), external_url(url), now_ms(now), setting_(setting) {}

  const Notification& notification;  // exact, for programs
  const std::string& external_url;
  const int64_t now_ms;

  /// The notification for people. Nothing in its labels and annotations moves the text around it, except for the line
  /// breaks that a rule's author has put into an annotation.
  const Notification& shown();

  std::string value(const std::string& name);
  /// The elements of a list; a mapping is a list of one.
  const std::vector<Channel::Fields>& list(const std::string& name) const;

  /// Markup in the template is passed on, while markup in labels and annotations is escaped.
  std::string expand(const std::string& source, Dialect dialect = Dialect::plain);
  /// A setting that is a template; `otherwise` if it is not set or gives nothing.
  std::string text(const std::string& name, Dialect dialect = Dialect::plain, std::string otherwise = "");
  /// The setting `title`, or else "CRITICAL: HighErrorRate (2 firing)". It has one line.
  std::string title(Dialect dialect = Dialect::plain);
  /// `head`, and the setting `text` or else a line for each alert. To stay within the limit, it leaves out whole lines
  /// first, and says how many.
  std::string body(const std::string& head, const char* bullet, Dialect dialect, TextLimit limit);

  void fail(Error error);
  const Status& status() const { return status_; }

 private:
  const SettingValue& setting_;
  Status status_;
  std::optional<Notification> shown_;
};

}  // namespace weir::processor::alert
