#include "tools/cli/alert_topic.h"

#include <chrono>

#include <fmt/format.h>

#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/host/alert_host.h"
#include "processor/monitor/host/promql_expressions.h"
#include "tools/cli/session.h"

namespace weir::cli {

using namespace processor::alert;
using processor::monitor::PromqlExpressions;

namespace {

/// `{"error":{"code":…,"message":…}}`
struct ApiError {
  struct Inner {
    std::string message;
    template <class V>
    void fields(V& v) {
      v.field("message", message);
    }
  } error;
  template <class V>
  void fields(V& v) {
    v.field("error", error);
  }
};

Error refused_with(const std::string& json) {
  ApiError refused;
  from_json(json, refused);
  return failed(refused.error.message, ErrorCode::invalid_argument);
}

}  // namespace

AlertTopic::AlertTopic(client::Client& client)
    : StateTopic(client, processor::monitor::kAlertsTopic), desk_(PromqlExpressions::check) {}

void AlertTopic::clear() {
  desk_ = AlertDesk(PromqlExpressions::check);
  open_requests_.clear();
}

void AlertTopic::take(const wire::RecordView& r) {
  if (!r.key) return;
  const std::string key(as_string(*r.key));
  if (key.starts_with("refused/")) {
    if (r.value && r.value->size() > 4) refusals_["request" + key.substr(7)] = as_string(*r.value).substr(4);
  } else if (!key.starts_with("request/"))
    desk_.replay({key, r.value ? std::optional(std::string(as_string(*r.value))) : std::nullopt});
  else if (r.value)
    open_requests_.insert(key);
  else
    open_requests_.erase(key);
}

Result<std::string> AlertTopic::call(const ApiCall& call, int timeout_s) {
  ApiReply reply = answer(call, desk_, PromqlExpressions::check, wall_now_ms());
  if (reply.status != 200) return refused_with(reply.json);
  if (!reply.request) return reply.json;
  const auto started = std::chrono::steady_clock::now();
  const std::string key = fmt::format("request/cli-{:x}", started.time_since_epoch().count());
  const client::OutRecord record{key, to_json(*reply.request), wall_now_ms(), {}};
  TRY(write(record));
  open_requests_.insert(key);
  while (open_requests_.contains(key)) {
    TRY(poll());
    if (std::chrono::steady_clock::now() - started > std::chrono::seconds(timeout_s))
      return failed(
          fmt::format("The request is in {}, but no node has carried it out yet.", processor::monitor::kAlertsTopic),
          ErrorCode::request_timed_out);
  }
  if (refusals_.contains(key)) return refused_with(refusals_[key]);
  return reply.json;
}

}  // namespace weir::cli
