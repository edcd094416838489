// The responses to login requests that the Authenticator does not take: on a listener without SASL, or after a login
// that has no end. And those to requests for delegation tokens, which Weir does not issue.
#include "broker/api/handlers.h"

namespace weir::broker {
namespace {

/// As from a Kafka without delegation.token.secret.key.
template <class Response>
Response no_delegation_tokens(const ApiRequest& request) {
  const ClientSession& session = request.connection->session;
  const bool anonymous = !session.sasl && session.identity.principal == auth::kAnonymous;
  Response response;
  response.error_code = wire_code(anonymous ? ErrorCode::delegation_token_request_not_allowed
                                            : ErrorCode::delegation_token_auth_disabled);
  if constexpr (requires { response.expiry_timestamp_ms; }) response.expiry_timestamp_ms = anonymous ? -1 : 0;
  return response;
}

}  // namespace

WEIR_API(SaslHandshake, sasl_handshake) {
  (void)request;
  (void)body;
  reply({wire_code(ErrorCode::illegal_sasl_state), {}});
}

WEIR_API(SaslAuthenticate, sasl_authenticate) {
  (void)request;
  (void)body;
  reply(
      {wire_code(ErrorCode::illegal_sasl_state), "SaslAuthenticate request received after successful authentication"});
}

WEIR_API(CreateDelegationToken, create_delegation_token) {
  auto response = no_delegation_tokens<wire::CreateDelegationTokenResponse>(request);
  response.issue_timestamp_ms = response.max_timestamp_ms = response.expiry_timestamp_ms;
  response.principal_type = response.token_requester_principal_type = "User";
  response.principal_name = response.token_requester_principal_name = request.connection->session.identity.name();
  if (!body.owner_principal_name.value_or("").empty()) {
    response.principal_type = body.owner_principal_type.value_or("");
    response.principal_name = *body.owner_principal_name;
  }
  reply(std::move(response));
}

WEIR_API(RenewDelegationToken, renew_delegation_token) {
  (void)body;
  reply(no_delegation_tokens<wire::RenewDelegationTokenResponse>(request));
}

WEIR_API(ExpireDelegationToken, expire_delegation_token) {
  (void)body;
  reply(no_delegation_tokens<wire::ExpireDelegationTokenResponse>(request));
}

WEIR_API(DescribeDelegationToken, describe_delegation_token) {
  (void)body;
  reply(no_delegation_tokens<wire::DescribeDelegationTokenResponse>(request));
}

}  // namespace weir::broker
