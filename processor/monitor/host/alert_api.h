#pragma once
#include <optional>
#include <string>

#include "processor/monitor/host/alert_desk.h"

namespace weir::processor::alert {

struct ApiCall {
  std::string method;  // "GET", "POST", "DELETE"
  std::string path;    // decoded, without the query: "/v1/alerts/silences"
  std::string name;    // of a rule file: `?file=NAME`
  std::string body;
  std::string query{};  // as it was sent
};

struct ApiReply {
  int status = 200;
  std::string json;
  /// A change, which has to be carried out before the reply is sent.
  std::optional<AlertRequest> request{};
};

/// Handles requests for /v1/alerts…, /api/v1/rules, /api/v1/alerts and /api/v2/… (docs/http.md). Any node can do
/// that, because all follow the topic. RuleTests has the routes that evaluate rules.
ApiReply answer(const ApiCall& call, const AlertDesk& desk, CheckExpression check, int64_t now);
/// The reply to a call that has failed, or whose request the leader has refused.
ApiReply refusal(const Error& why);

}  // namespace weir::processor::alert
