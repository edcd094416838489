#pragma once
#include "base/util/error.h"
#include "base/wire/messages/describe_quorum.h"
#include "replication/call.h"
#include "replication/controller/controller.h"

namespace weir::replication {

/// refuse() builds a response that says `code` for the whole request: in its top-level field, or in each item if it has
/// none. refusal_of() reads that code back; the controller channel recognizes NOT_CONTROLLER by it.
template <class Response, class Request>
Response refuse(const Request& request, ErrorCode code, std::string message = {}) {
  if (message.empty()) message = error_phrase(code);
  Response r;
  if constexpr (requires { r.error_code; }) r.error_code = number(code);
  if constexpr (requires { r.error_message; }) r.error_message = message;
  if constexpr (std::is_same_v<Response, wire::CreateTopicsResponse>) {
    for (const auto& t : request.topics) {
      wire::CreateTopicsResponse::CreatableTopicResult a;
      a.name = t.name;
      a.error_code = number(code);
      a.error_message = message;
      a.configs.reset();
      r.topics.push_back(std::move(a));
    }
  } else if constexpr (std::is_same_v<Response, wire::DeleteTopicsResponse>) {
    for (const auto& t : request.topics) r.responses.push_back({t.name, t.topic_id, number(code), message});
    for (const auto& name : request.topic_names) r.responses.push_back({name, {}, number(code), message});
  } else if constexpr (std::is_same_v<Response, wire::CreatePartitionsResponse>) {
    for (const auto& t : request.topics) r.results.push_back({t.name, number(code), message});
  } else if constexpr (std::is_same_v<Response, wire::IncrementalAlterConfigsResponse> ||
                       std::is_same_v<Response, wire::AlterConfigsResponse>) {
    for (const auto& x : request.resources)
      r.responses.push_back({number(code), message, x.resource_type, x.resource_name});
  } else if constexpr (std::is_same_v<Response, wire::CreateAclsResponse>) {
    r.results.assign(request.creations.size(), {number(code), message});
  } else if constexpr (std::is_same_v<Response, wire::DeleteAclsResponse>) {
    r.filter_results.assign(request.filters.size(), {number(code), message, {}});
  } else if constexpr (std::is_same_v<Response, wire::AlterUserScramCredentialsResponse>) {
    std::set<std::string> users;
    for (const auto& d : request.deletions) users.insert(d.name);
    for (const auto& u : request.upsertions) users.insert(u.name);
    for (const std::string& user : users) r.results.push_back({user, number(code), message});
  } else if constexpr (std::is_same_v<Response, wire::AlterClientQuotasResponse>) {
    for (const auto& x : request.entries) {
      r.entries.push_back({number(code), message, {}});
      for (const auto& part : x.entity) r.entries.back().entity.push_back({part.entity_type, part.entity_name});
    }
  }
  return r;
}

template <class Response>
ErrorCode refusal_of(const Response& r) {
  int16_t code = 0;
  if constexpr (requires { r.error_code; }) code = r.error_code;
  if constexpr (std::is_same_v<Response, wire::CreateTopicsResponse>) {
    if (!r.topics.empty()) code = r.topics.front().error_code;
  } else if constexpr (std::is_same_v<Response, wire::DeleteTopicsResponse> ||
                       std::is_same_v<Response, wire::IncrementalAlterConfigsResponse> ||
                       std::is_same_v<Response, wire::AlterConfigsResponse>) {
    if (!r.responses.empty()) code = r.responses.front().error_code;
  } else if constexpr (std::is_same_v<Response, wire::CreatePartitionsResponse> ||
                       std::is_same_v<Response, wire::CreateAclsResponse> ||
                       std::is_same_v<Response, wire::AlterUserScramCredentialsResponse>) {
    if (!r.results.empty()) code = r.results.front().error_code;
  } else if constexpr (std::is_same_v<Response, wire::DeleteAclsResponse>) {
    if (!r.filter_results.empty()) code = r.filter_results.front().error_code;
  } else if constexpr (std::is_same_v<Response, wire::AlterClientQuotasResponse>) {
    if (!r.entries.empty()) code = r.entries.front().error_code;
  } else if constexpr (std::is_same_v<Response, wire::DescribeQuorumResponse>) {
    if (!r.topics.empty() && !r.topics.front().partitions.empty())
      code = r.topics.front().partitions.front().error_code;
  }
  return static_cast<ErrorCode>(code);
}

/// Whether the request reached the wrong node, or one that does not lead yet, and should be retried.
inline bool is_misdirected(ErrorCode code) {
  return code == ErrorCode::not_controller || code == ErrorCode::not_leader_or_follower;
}

}  // namespace weir::replication
