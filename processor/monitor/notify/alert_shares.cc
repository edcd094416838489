#include "processor/monitor/notify/alert_shares.h"

#include <fmt/format.h>

#include "base/util/check.h"

namespace weir::processor::alert {
namespace {

std::string share_name(const Alert& alert) { return std::string(label_value(alert.labels, kAlertName)); }

}  // namespace

void AlertShares::add(const Alert& alert) {
  Sender& sender = senders_[alert.sender];
  ++sender.by_name[share_name(alert)];
  ++sender.count;
  ++count_;
}

void AlertShares::remove(const Alert& alert) {
  Sender& sender = senders_[alert.sender];
  const auto named = sender.by_name.find(share_name(alert));
  CHECK(named != sender.by_name.end(), "an alert leaves a share that it has not taken");
  if (--named->second == 0) sender.by_name.erase(named);
  if (--sender.count == 0) senders_.erase(alert.sender);
  --count_;
}

Status AlertShares::check_room(const Alert& alert) const {
  size_t of_sender = 0, of_name = 0;
  if (const auto sender = senders_.find(alert.sender); sender != senders_.end()) {
    const auto named = sender->second.by_name.find(share_name(alert));
    of_sender = sender->second.count;
    of_name = named == sender->second.by_name.end() ? 0 : named->second;
  }
  if (count_ + of_sender + of_name < kAlertsMax) return {};
  return Error(ErrorCode::limit_reached, "alerts",
               fmt::format("there are already {} alerts of this name and {} of its sender, which is their share of {}; "
                           "aggregate them",
                           of_name, of_sender, kAlertsMax));
}

}  // namespace weir::processor::alert
