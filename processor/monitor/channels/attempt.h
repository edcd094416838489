#pragma once
#include <chrono>
#include <string>

#include "base/http/http_client.h"

namespace weir::processor::monitor {

/// What came of an attempt to deliver a notification.
struct Attempt {
  std::string problem{};         // empty: it was delivered
  bool temporary = false;        // another attempt may succeed
  std::chrono::seconds wait{0};  // the receiver asks to be left alone for so long
  std::chrono::seconds rest{0};  // the service no longer knows the URL, which is not used for so long
};

/// What a reply means for a kind of channel. Chat services refuse messages with the status 200, too.
Attempt judge_reply(const std::string& kind, const Result<HttpReply>& reply);

}  // namespace weir::processor::monitor
