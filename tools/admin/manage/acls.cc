#include "tools/admin/manage/acls.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/version.h"
#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/create_acls.h"
#include "base/wire/messages/delete_acls.h"
#include "base/wire/messages/describe_acls.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/survey.h"

namespace weir::manage {
namespace {

constexpr size_t kAclsPerRequest = 200;

Result<std::set<auth::Acl>> acls_at(client::Connection& node) {
  constexpr int8_t kAny = 1;
  const wire::DescribeAclsRequest request{kAny, std::nullopt, kAny, std::nullopt, std::nullopt, kAny, kAny};
  TRY_ASSIGN(const auto response, (node.call<wire::DescribeAclsRequest, wire::DescribeAclsResponse>(request)));
  TRY(client::answered(response.error_code, "ACLs"));
  std::set<auth::Acl> out;
  for (const auto& resource : response.resources) {
    for (const auto& acl : resource.acls) {
      out.insert({static_cast<auth::ResourceType>(resource.resource_type),
                  static_cast<auth::Pattern>(resource.pattern_type), resource.resource_name, acl.principal, acl.host,
                  static_cast<auth::Operation>(acl.operation), static_cast<auth::Effect>(acl.permission_type)});
    }
  }
  return out;
}

/// Kafka before 4.4 takes a range for an address from which no client comes.
Status check_takes_ranges(client::Connection& node) {
  constexpr int16_t kMetadataVersionWithRanges = 32;  // Kafka's 4.4-IV1
  TRY_ASSIGN(const auto offered,
             (node.call<wire::ApiVersionsRequest, wire::ApiVersionsResponse>({"weir", std::string(kVersion)})));
  for (const auto& feature : offered.supported_features)
    if (feature.name == "metadata.version" && feature.max_version >= kMetadataVersionWithRanges) return {};
  return failed(
      "this cluster would ignore a range of addresses in an ACL; upgrade it to Kafka 4.4, or name each "
      "address",
      ErrorCode::unsupported_version);
}

/// A creation and a filter have the same fields. Both requests can be repeated safely.
template <class Request, class Entry, class Response, class EntryResult>
Status change_acls(client::Client& client, const std::set<auth::Acl>& acls, std::vector<Entry> Request::*entries,
                   std::vector<EntryResult> Response::*results) {
  const bool wanted = std::is_same_v<Request, wire::CreateAclsRequest>;
  int64_t done = 0;
  for (auto at = acls.begin(); at != acls.end();) {
    Request request;
    for (; at != acls.end() && (request.*entries).size() < kAclsPerRequest; ++at) {
      (request.*entries)
          .push_back({static_cast<int8_t>(at->type), at->name, static_cast<int8_t>(at->pattern), at->principal,
                      at->host, static_cast<int8_t>(at->operation), static_cast<int8_t>(at->effect)});
    }
    int64_t accepted = 0;
    const Status sent = client.retry([&]() -> Status {
      TRY_ASSIGN(client::Connection* const node, client.any());
      if (wanted && std::ranges::any_of(acls, &auth::Acl::has_range)) TRY(check_takes_ranges(*node));
      TRY_ASSIGN(const Response response, (node->call<Request, Response>(request)));
      accepted = std::ranges::count(response.*results, 0, &EntryResult::error_code);
      for (const EntryResult& result : response.*results)
        TRY(client::answered(result.error_code, "ACLs", result.error_message));
      return {};
    });
    done += accepted;
    if (!sent && done == 0) return sent;
    if (!sent) {
      return failed(fmt::format("only {} of {} changed, as `weir acl ls` shows: {}", done,
                                count_text(std::ssize(acls), "ACL"), explain(sent.error())),
                    sent.code());
    }
  }
  await_all_nodes(client, [&](client::Connection& node) {
    const auto known = acls_at(node);
    return known && std::ranges::any_of(acls, [&](const auth::Acl& acl) { return known->contains(acl) != wanted; });
  });
  return {};
}

}  // namespace

const char* effect_word(const auth::Acl& acl) { return acl.effect == auth::Effect::deny ? "deny" : "allow"; }
const char* pattern_word(const auth::Acl& acl) {
  return acl.pattern == auth::Pattern::prefixed ? "prefixed" : "literal";
}

void write_acls(JsonWriter& w, const std::set<auth::Acl>& acls) {
  w.begin_array();
  for (const auth::Acl& acl : acls) {
    w.begin_object().field("principal", acl.principal).field("host", acl.host).field("effect", effect_word(acl));
    w.field("operation", auth::name_of(acl.operation)).field("resource_type", auth::name_of(acl.type));
    w.field("resource_name", acl.name).field("pattern", pattern_word(acl)).end_object();
  }
  w.end_array();
}

Result<std::set<auth::Acl>> list_acls(client::Client& client) {
  return client.retry([&]() -> Result<std::set<auth::Acl>> {
    TRY_ASSIGN(client::Connection * node, client.any());
    return acls_at(*node);
  });
}

Status create_acls(client::Client& client, const std::set<auth::Acl>& acls) {
  return change_acls(client, acls, &wire::CreateAclsRequest::creations, &wire::CreateAclsResponse::results);
}

Status delete_acls(client::Client& client, const std::set<auth::Acl>& acls) {
  return change_acls(client, acls, &wire::DeleteAclsRequest::filters, &wire::DeleteAclsResponse::filter_results);
}

Status confirm_acls(client::Client& client, const std::set<auth::Acl>& present, const std::set<auth::Acl>& absent) {
  return client.retry([&]() -> Status {
    TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>()));
    for (const auto& broker : metadata.brokers) {
      TRY_ASSIGN(client::Connection* const node, client.node(broker.node_id));
      TRY_ASSIGN(const auto known, acls_at(*node));
      const auto is_known = [&](const auth::Acl& acl) { return known.contains(acl); };
      if (!std::ranges::all_of(present, is_known) || std::ranges::any_of(absent, is_known))
        return failed(fmt::format("node {} has not learned of the change of ACLs; see `weir health`", broker.node_id),
                      ErrorCode::request_timed_out);
    }
    return {};
  });
}

}  // namespace weir::manage
