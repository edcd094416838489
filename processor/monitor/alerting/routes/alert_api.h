#pragma once
#include <optional>
#include <string>

#include "processor/monitor/alerting/desk/alert_desk.h"
#include "processor/monitor/alerting/routes/alert_rights.h"

namespace weir::processor::alert {

struct ApiCall {
  std::string method;  // "GET", "POST", "DELETE"
  std::string path;    // decoded, without the query: "/v1/alerts/silences"
  std::string name;    // of a rule file: `?file=NAME`
  std::string body;
  std::string query{};  // as it was sent
  auth::Rights rights{};
  AlertViewer viewer{};  // for the same rights; set on the monitor thread
};

struct ApiReply {
  int status = 200;
  std::string json;
  /// A change, which has to be carried out before the reply is sent.
  std::optional<AlertRequest> request{};
  std::vector<RuleGroup> rules{};     // of a file that is applied or checked
  std::vector<std::string> advice{};  // on those rules
};

/// Whether the caller has the permission for rules or for receivers that the call needs.
Status require_permission(const ApiCall& call);
/// Precondition: require_permission(). Handles requests for /v1/alerts…, /api/v1/rules, /api/v1/alerts and /api/v2/…
/// (docs/reference/http.md). Any node can do that, because all follow the topic. RuleTests has the routes that evaluate
/// rules.
ApiReply answer(const ApiCall& call, const AlertDesk& desk, CheckExpression check, int64_t now);
/// The body of the reply to a change that is accepted.
std::string success_json(const std::vector<std::string>& warnings = {});
/// The reply to a call that has failed, or whose request the leader has refused.
ApiReply refusal(const Error& why);

}  // namespace weir::processor::alert
