#pragma once
#include <string>

#include "processor/monitor/channels/notify_config.h"

/// Channels that are given as nothing but a URL, which is a secret. Pure.
namespace weir::processor::alert {

/// A chat service is known by the path of its URL, so it is also found on a server of its own or behind a relay. Any
/// other URL is a webhook. Errors: invalid_argument, which does not repeat the URL.
Result<Channel> channel_of_url(const std::string& url);

}  // namespace weir::processor::alert
