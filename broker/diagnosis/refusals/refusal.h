#pragma once
#include <string>
#include <string_view>

#include "base/service/http_exchange.h"
#include "base/util/error.h"
#include "base/util/types.h"
#include "base/views/problems.h"
#include "base/wire/apis.h"
#include "broker/diagnosis/refusals/cause.h"

/// What refusals mean: which are part of the protocol, and when the others are a problem (docs/monitor/clients.md).
namespace weir::broker {

struct ClientRefusal {
  /// The kind of problem if it lasts. `none`: it is only counted.
  enum class Kind : uint8_t { none, writes, reads, requests, connections, logins, throttled };
  /// `rejected`: what was sent is lost, whatever else succeeds. `denied`: a success shows that it is mended.
  /// `retried`: the same, and clients expect it whenever leaders or members change. `outage`: it is retried, and a node
  /// that is down would explain it.
  enum class Nature : uint8_t { rejected, denied, retried, outage };

  std::string api, error;  // labels of the metric, so never a client's text
  Kind kind = Kind::none;
  Nature nature = Nature::rejected;
  Duration patience = 10s;  // how long it must go on
  service::Severity severity = service::Severity::warning;
  ErrorCode code = ErrorCode::none;  // if it has one, or one that means the same
  const char* remedy = nullptr;      // null: that of the code
  std::string topic{}, group{}, listener{};
  std::string transactional_id{};
  std::string detail{};         // the node's own words
  bool detail_is_safe = false;  // it quotes no record, and names nothing but the topic and the client
  Duration delay{0};            // for which a quota holds the client back

  bool is_retried() const { return nature >= Nature::retried; }
};

/// Whether records stop flowing if requests of this API fail. The other APIs describe and administer.
bool is_flow_api(wire::ApiKey api);

/// An error that has no rule of its own becomes a problem if it lasts.
ClientRefusal kafka_refusal(const wire::ApiRow& api, ErrorCode code);
ClientRefusal connection_refusal(RefusalCause cause, std::string listener, std::string detail);
ClientRefusal quota_refusal(std::string_view api, std::string_view quota, Duration delay);
ClientRefusal http_refusal(const service::HttpExchange& exchange);
/// A transaction is aborted, by whomever. A commit with the same id ends the run.
ClientRefusal aborted_transaction(std::string transactional_id, std::string topic);
/// Clients ask a listener where topics are, but none arrives at the address that it advertises.
ClientRefusal unreached_address(std::string listener, std::string_view address);

}  // namespace weir::broker
