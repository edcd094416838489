#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/util/result.h"
#include "web/live/channel.h"

/// Parses the JSON that browsers send. simdjson stays in the .cc file.
namespace weir::web {

/// {"op":"sub","id":1,"channel":"cluster","params":{…},"from_seq":123,"epoch":"…"} or {"op":"unsub","id":1} or
/// {"op":"ping"}.
struct LiveRequest {
  enum class Op : uint8_t { sub, unsub, ping } op = Op::ping;
  int64_t id = 0;
  std::string channel;
  SubscriptionFilter filter;
  std::optional<uint64_t> from_seq;
  std::string epoch;
};

Result<LiveRequest> parse_live_request(std::string_view text);

}  // namespace weir::web
