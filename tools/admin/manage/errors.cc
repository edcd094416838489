#include "tools/admin/manage/errors.h"

#include <fmt/format.h>

#include "base/auth/rights.h"

namespace weir::manage {
namespace {

/// What to try next after an error.
std::string_view next_step(ErrorCode code) {
  switch (code) {
    case ErrorCode::connection_failed:
      return "is it up, and is this its address? `-b HOST:PORT` gives another, `weir cluster ps` lists the "
             "nodes of a local cluster";
    case ErrorCode::request_timed_out:
      return "the node is frozen or busy, or the controllers lack a majority; --timeout allows more time, `weir "
             "health` names other causes, and `weir cluster ps` lists the nodes of a local cluster";
    case ErrorCode::kafka_storage_error:
      return "the store of a tiered topic fails with the same code; `weir health` names the cause";
    case ErrorCode::unknown_topic_or_partition:
      return "`weir topic ls` lists the topics, `weir topic create NAME` creates one";
    case ErrorCode::topic_already_exists:
      return "`weir topic describe NAME` shows it";
    case ErrorCode::not_enough_replicas:
    case ErrorCode::not_enough_replicas_after_append:
      return "start more nodes (`weir cluster ps`) or lower min.insync.replicas (`weir topic alter`)";
    case ErrorCode::leader_not_available:
      return "`weir topic describe NAME` shows the replicas; start a node that holds one";
    case ErrorCode::invalid_replication_factor:
      return "`weir info` lists the nodes that are up";
    case ErrorCode::invalid_partitions:
      return "a topic's partitions can only grow; `weir topic describe NAME` shows them";
    case ErrorCode::invalid_config:
      return "`weir config describe TYPE NAME --all` lists the settings";
    case ErrorCode::group_id_not_found:
      return "`weir group ls` lists the groups";
    case ErrorCode::non_empty_group:
      return "stop the group's consumers first";
    case ErrorCode::unknown_member_id:
      return "the group has members; stop its consumers first";
    case ErrorCode::coordinator_not_available:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::not_coordinator:
      return "try again in a moment";
    case ErrorCode::offset_out_of_range:
      return "-o start reads from the first record that is left";
    case ErrorCode::message_too_large:
    case ErrorCode::record_list_too_large:
      return "raise max.message.bytes of the topic (`weir topic alter`) or send smaller records";
    case ErrorCode::not_controller:
      return "the controller is moving; try again in a moment";
    case ErrorCode::transactional_id_authorization_failed:
    case ErrorCode::topic_authorization_failed:
    case ErrorCode::cluster_authorization_failed:
    case ErrorCode::group_authorization_failed:
      return "an administrator grants rights with `weir acl allow`, and the node's log names the ACL that is missing";
    case ErrorCode::security_disabled:
      return "ACLs need authorizer.class.name on every node; see docs/operate/security.md, or try `weir cluster up "
             "--secure`";
    case ErrorCode::throttling_quota_exceeded:
      return "try again later; `weir quota ls` lists the quotas";
    default:
      return "";
  }
}

}  // namespace

Error failed(std::string text, ErrorCode code) { return Error::complete(code, "cli", std::move(text)); }
Error usage(std::string text) { return Error::complete(ErrorCode::invalid_argument, "cli", std::move(text)); }

std::string explain(const Error& error) {
  std::string out;
  auto number = static_cast<int16_t>(error.code);
  const bool has_reason = error.form == Error::Form::reason;
  if (error.is_complete() || (has_reason && error.code == ErrorCode::connection_failed)) return error.detail;
  if (number > 0 && has_reason)
    out = fmt::format("{} ({}): {}", error_wire_name(error.code), number, error.detail);
  else if (number > 0)
    out = fmt::format("{} ({}): {}{}{}", error_wire_name(error.code), number, error_phrase(error.code),
                      error.detail.empty() ? "" : ": ", error.detail);
  else if (error.code == ErrorCode::connection_failed && !error.detail.empty())
    out = error.detail;
  else if (error.code == ErrorCode::invalid_argument && !error.detail.empty())
    out = error.detail;
  else
    out = error.message();
  // A denial that names the missing right also says how to get it.
  std::string_view step = auth::missing_right(error.detail) ? "" : next_step(error.code);
  if (!step.empty() && out.ends_with('.')) out.pop_back();
  return step.empty() ? out : fmt::format("{}; {}", out, step);
}

}  // namespace weir::manage
