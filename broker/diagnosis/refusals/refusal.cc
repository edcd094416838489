#include "broker/diagnosis/refusals/refusal.h"

#include <algorithm>
#include <initializer_list>

#include "base/auth/rights.h"
#include "base/text/ascii.h"

namespace weir::broker {
namespace {

using RefusalKind = ClientRefusal::Kind;
using RefusalNature = ClientRefusal::Nature;

constexpr Duration kRetryPatience = 20s, kLongPatience = 30s;
// Clients give up on a request after this time by default.
constexpr Duration kStarvingDelay = 30s;

template <class T>
bool is_among(T value, std::initializer_list<T> list) {
  return std::ranges::find(list, value) != list.end();
}

/// The client has learned what it wanted to know, or takes the protocol's next step.
bool is_plain_answer(wire::ApiKey api, ErrorCode code) {
  using enum ErrorCode;
  if (api == wire::ApiKey::LeaveGroup || (api == wire::ApiKey::ApiVersions && code == unsupported_version)) return true;
  if (is_flow_api(api)) return is_among(code, {member_id_required, duplicate_sequence_number, operation_not_attempted});
  return (error_is_retriable(code) && !is_among(code, {unstable_offset_commit, throttling_quota_exceeded})) ||
         is_among(code, {topic_already_exists, group_id_not_found, transactional_id_not_found, resource_not_found,
                         no_reassignment_in_progress, non_empty_group, security_disabled,
                         delegation_token_auth_disabled, delegation_token_request_not_allowed});
}

RefusalNature nature_of(ErrorCode code) {
  using enum ErrorCode;
  if (auth::is_denial(code)) return RefusalNature::denied;
  if (is_among(code,
               {unknown_topic_or_partition, unknown_topic_id, throttling_quota_exceeded, share_session_limit_reached,
                rebalance_in_progress, illegal_generation, unknown_member_id, stale_member_epoch, fenced_member_epoch,
                out_of_order_sequence_number, unknown_producer_id, rebootstrap_required}))
    return RefusalNature::retried;
  const bool passes = error_is_retriable(code) || is_among(code, {broker_not_available, invalid_replication_factor});
  return passes && code != corrupt_message ? RefusalNature::outage : RefusalNature::rejected;
}

RefusalKind kind_of_api(wire::ApiKey api) {
  using wire::ApiKey;
  if (is_among(api, {ApiKey::Produce, ApiKey::AddPartitionsToTxn})) return RefusalKind::writes;
  return is_among(api, {ApiKey::Fetch, ApiKey::ShareFetch}) ? RefusalKind::reads : RefusalKind::requests;
}

const char* http_remedy(int status) {
  if (status == 401) return "Give the sender a valid password, token or certificate.";
  if (status == 403) return "Give the sender the right or the token that the route needs.";
  if (status == 404) return "Correct the sender's URL, or create the topic.";
  if (status == 413) return "Make the sender's requests smaller.";
  if (status == 429) return "Send less, or raise the quota or limit.";
  return status < 500 ? "Correct what the sender sends." : "See the other problems, and the node's log.";
}

}  // namespace

bool is_flow_api(wire::ApiKey api) {
  using wire::ApiKey;
  return kind_of_api(api) != RefusalKind::requests ||
         is_among(api,
                  {ApiKey::Metadata, ApiKey::FindCoordinator, ApiKey::OffsetForLeaderEpoch, ApiKey::JoinGroup,
                   ApiKey::SyncGroup, ApiKey::Heartbeat, ApiKey::ConsumerGroupHeartbeat, ApiKey::ShareGroupHeartbeat,
                   ApiKey::StreamsGroupHeartbeat, ApiKey::OffsetCommit, ApiKey::ShareAcknowledge,
                   ApiKey::InitProducerId, ApiKey::AddOffsetsToTxn, ApiKey::TxnOffsetCommit, ApiKey::EndTxn});
}

ClientRefusal kafka_refusal(const wire::ApiRow& api, ErrorCode code) {
  const auto key = static_cast<wire::ApiKey>(api.key);
  ClientRefusal out{.api = std::string(api.name),
                    .error = error_wire_name(code),
                    .kind = is_plain_answer(key, code) ? RefusalKind::none : kind_of_api(key),
                    .nature = nature_of(code),
                    .code = code,
                    .detail_is_safe = key == wire::ApiKey::Produce};
  if (code == ErrorCode::throttling_quota_exceeded) out.severity = service::Severity::info;
  // librdkafka waits for so long for a topic to appear before it fails the records.
  const bool awaits_topic = key == wire::ApiKey::Metadata && code == ErrorCode::unknown_topic_or_partition;
  if (!is_flow_api(key) || code == ErrorCode::rebalance_in_progress || awaits_topic)
    out.patience = kLongPatience;
  else if (out.is_retried() || (out.nature == RefusalNature::rejected && key != wire::ApiKey::Produce))
    out.patience = kRetryPatience;
  return out;
}

ClientRefusal connection_refusal(RefusalCause cause, std::string listener, std::string detail) {
  static constexpr struct {
    const char* name;
    service::Severity severity;
    const char* remedy;
  } kCauses[] = {
#define CAUSE(name, severity, remedy) {#name, service::Severity::severity, remedy},
#include "broker/diagnosis/refusals/causes.def"
  };
  const auto& row = kCauses[static_cast<size_t>(cause)];
  const bool of_login = cause == RefusalCause::login_failed || cause == RefusalCause::login_undecided;
  return {.api = "Connect",
          .error = ascii_upper(row.name),
          .kind = of_login ? RefusalKind::logins : RefusalKind::connections,
          .nature = of_login ? RefusalNature::denied : RefusalNature::rejected,
          .patience = kRetryPatience,
          .severity = row.severity,
          .remedy = row.remedy,
          .listener = std::move(listener),
          .detail = std::move(detail),
          .detail_is_safe = true};
}

ClientRefusal quota_refusal(std::string_view api, std::string_view quota, Duration delay) {
  return {.api = std::string(api),
          .error = "THROTTLED",
          .kind = RefusalKind::throttled,
          .patience = kRetryPatience,
          .severity = delay >= kStarvingDelay ? service::Severity::warning : service::Severity::info,
          .code = ErrorCode::throttling_quota_exceeded,
          .detail = "the quota " + std::string(quota) + " delays it by " + std::to_string(delay / 1ms) + " ms",
          .detail_is_safe = true,
          .delay = delay};
}

ClientRefusal http_refusal(const service::HttpExchange& exchange) {
  using Purpose = service::HttpExchange::Purpose;
  const int status = exchange.status;
  ClientRefusal out{.api = exchange.route,
                    .error = std::to_string(status),
                    .patience = kLongPatience,
                    .remedy = http_remedy(status),
                    .topic = exchange.topic};
  // Some libraries send their credentials only after a 401.
  if (status == 403 || (status == 401 && !exchange.has_credentials)) out.nature = RefusalNature::denied;
  if (status == 503 || status == 504) out.nature = RefusalNature::outage;
  if (exchange.purpose == Purpose::unread) {
    out.kind = RefusalKind::connections;
    out.detail_is_safe = true;
  } else if (exchange.purpose == Purpose::writes && status != 409) {  // a conflict of versions is an answer
    out.kind = RefusalKind::writes;
    out.patience = out.is_retried() ? kRetryPatience : 10s;
  } else if (exchange.purpose == Purpose::schemas) {
    out.kind = exchange.topic.empty() ? RefusalKind::requests : RefusalKind::writes;
    out.patience = kRetryPatience;
    if (status == 404) out.remedy = "Register or import the schema, or correct the client's schema.registry.url.";
    if (status == 409)
      out.remedy = "Correct the schema (`weir schema check`), or change the subject's compatibility level.";
    // Some clients look a schema up before they register it.
    if (status == 404 && !exchange.topic.empty()) out.nature = RefusalNature::denied;
  } else if (exchange.purpose != Purpose::no_route && is_among(status, {401, 403, 429, 500})) {
    out.kind = RefusalKind::requests;
  }
  return out;
}

ClientRefusal aborted_transaction(std::string transactional_id, std::string topic) {
  return {.api = "EndTxn",
          .error = "ABORTED",
          .kind = RefusalKind::writes,
          .nature = RefusalNature::outage,
          .patience = kLongPatience,
          .remedy = "See in the producer's log why it aborts, restarts or exceeds its transaction.timeout.ms.",
          .topic = std::move(topic),
          .transactional_id = std::move(transactional_id),
          .detail = "every transaction of a producer is aborted, so read_committed consumers get none of its records",
          .detail_is_safe = true};
}

ClientRefusal unreached_address(std::string listener, std::string_view address) {
  return {
      .api = "Metadata",
      .error = "ADDRESS_UNREACHED",
      .kind = RefusalKind::connections,
      .nature = RefusalNature::denied,
      .patience = kLongPatience,
      .remedy = "Set advertised.listeners to an address that clients can reach.",
      .listener = std::move(listener),
      .detail = "clients are sent to " + std::string(address) + " and keep asking, but none has written or read there",
      .detail_is_safe = true};
}

}  // namespace weir::broker
