#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/wire/response_errors.h"
#include "broker/api/handlers.h"

namespace weir::broker {

/// Finds the client of a request, and counts the request. Costs one comparison unless the client id has changed.
void tally_request(const ApiRequest& request);
/// Counts a connection that is refused.
void tally_refusal(Services& node, const Connection& connection, RefusalCause cause, const std::string& why);

/// Enters one response into the node's ClientTable. The errors of every API are found by its layout; the overloads only
/// add what a layout does not tell, and spare Produce and Fetch that search.
class Tally {
 public:
  template <class Request>
  Tally(const ApiRequest& request, const Request& body)
      : node_(&request.node), api_(Request::kApiKey), version_(request.version()) {
    if constexpr (requires { body.group_id; }) group_ = text_of(body.group_id);
    if constexpr (requires { body.transactional_id; }) transactional_id_ = text_of(body.transactional_id);
    if constexpr (requires { body.v3_and_below_transactional_id; })
      transactional_id_ = body.v3_and_below_transactional_id;
    if constexpr (requires { look_at(request, body); }) look_at(request, body);
  }

  template <class Response>
  void add(Connection& connection, const Response& response) const {
    if (connection.closed() || connection.session.is_own) return;
    if constexpr (requires { settles(connection, response); }) {
      if (settles(connection, response)) return;
    }
    add_outcomes(connection, Response::kLayout, &response);
  }

 private:
  static std::string_view text_of(const std::string& text) { return text; }
  static std::string_view text_of(const std::optional<std::string>& text) { return text ? text_of(*text) : ""; }
  void look_at(const ApiRequest& request, const wire::ProduceRequest& body);
  void look_at(const ApiRequest& request, const wire::FindCoordinatorRequest& body);
  void look_at(const ApiRequest& request, const wire::MetadataRequest& body);
  void look_at(const ApiRequest& request, const wire::InitProducerIdRequest& body);
  /// True if nothing is left to count.
  bool settles(Connection& connection, const wire::ProduceResponse& response) const;
  bool settles(Connection& connection, const wire::FetchResponse& response) const;
  bool settles(Connection& connection, const wire::ShareFetchResponse& response) const;
  bool settles(Connection& connection, const wire::ApiVersionsResponse& response) const;
  bool settles(Connection& connection, const wire::WeirCallResponse& response) const;
  void add_outcomes(Connection& connection, const wire::Layout& layout, const void* response) const;

  Services* node_;
  int16_t api_, version_;
  bool only_looks_ = false;  // for topics, as a consumer does
  std::string group_, transactional_id_;
};

}  // namespace weir::broker
