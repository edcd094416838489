#include "web/live/requests.h"

#include "base/text/json_fields.h"

namespace weir::web {
namespace {
constexpr int64_t kRangeMsMax = int64_t{366} * 24 * 3600 * 1000;

Error bad(std::string detail) { return Error(ErrorCode::invalid_request, "web", std::move(detail)); }

struct LiveParams {
  std::optional<std::string> topic, job;
  std::optional<int64_t> range_ms;
  void fields(JsonFields& in) const { in.field("topic", topic).field("job", job).field("range_ms", range_ms); }
};

}  // namespace

Result<LiveRequest> parse_live_request(std::string_view text) {
  LiveRequest out;
  std::optional<std::string> op, channel;
  std::optional<int64_t> id, from_seq;
  LiveParams params;
  TRY(JsonFields::parse(text, JsonFields::Check::types, [&](JsonFields& in) {
    in.field("op", op).field("id", id).field("channel", channel).field("from_seq", from_seq);
    in.field("epoch", out.epoch).field("params", params);
  }));
  out.id = id.value_or(0);
  if (out.id < 0 || out.id > int64_t{1} << 53) return bad("'id' must be an integer from 0 to 2^53");
  if (op == "ping") return out;
  if (op != "sub" && op != "unsub") return bad(R"('op' must be "sub", "unsub" or "ping")");
  if (!id) return bad("'id' is missing");
  out.op = op == "sub" ? LiveRequest::Op::sub : LiveRequest::Op::unsub;
  if (out.op == LiveRequest::Op::unsub) return out;

  if (!channel) return bad("'channel' is missing");
  if (from_seq.value_or(0) < 0) return bad("'from_seq' must not be negative");
  if (params.range_ms.value_or(0) < 0 || params.range_ms > kRangeMsMax)
    return bad("'range_ms' must be an integer from 0 to " + std::to_string(kRangeMsMax));
  out.channel = *channel;
  if (from_seq) out.from_seq = static_cast<uint64_t>(*from_seq);
  if (params.topic) out.filter.prefix = *params.topic + "/";
  out.filter.job = params.job.value_or("");
  out.filter.range_ms = params.range_ms;
  return out;
}

}  // namespace weir::web
