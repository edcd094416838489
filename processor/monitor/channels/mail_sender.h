#pragma once
#include <atomic>

#include "processor/monitor/channels/attempt.h"
#include "processor/monitor/channels/channels.h"

namespace weir::processor::monitor {

/// Hands a mail to an SMTP server. Blocks for at most 15 s, or about one after `stopped` becomes true.
Attempt send_mail(const processor::alert::ChannelRequest& mail, const std::atomic<bool>& stopped);

}  // namespace weir::processor::monitor
