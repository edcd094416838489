#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/wire/apis.h"
#include "broker/api/handlers.h"
#include "broker/security/refusal_report.h"
#include "broker/security/rights/node_authority.h"
#include "replication/controller/refusals.h"
#include "replication/controller/security.h"
#include "replication/metadata/security_records.h"

/// The APIs for ACLs, SCRAM credentials and quotas. A node describes what its own metadata has; changes go to the
/// controller.
namespace weir::broker {
namespace {

using replication::MetadataImage;

constexpr Duration kOwnImageWithin = std::chrono::seconds(2);

bool is_shown(const MetadataImage& image, const wire::CreateAclsRequest& asked, const wire::CreateAclsResponse& done) {
  for (size_t i = 0; i < std::min(asked.creations.size(), done.results.size()); ++i) {
    const auto& made = asked.creations[i];
    if (done.results[i].error_code == 0 && !image.acls->contains(replication::acl_of(made, made.resource_pattern_type)))
      return false;
  }
  return true;
}

bool is_shown(const MetadataImage& image, const wire::DeleteAclsRequest&, const wire::DeleteAclsResponse& done) {
  for (const auto& result : done.filter_results)
    for (const auto& gone : result.matching_acls)
      if (image.acls->contains(replication::acl_of(gone, gone.pattern_type))) return false;
  return true;
}

bool is_shown(const MetadataImage& image, const wire::AlterUserScramCredentialsRequest& asked,
              const wire::AlterUserScramCredentialsResponse& done) {
  std::set<std::string_view> failed;
  for (const auto& result : done.results)
    if (result.error_code != 0) failed.insert(result.user);
  const auto salt_of = [&](const auto& change) -> std::optional<std::string_view> {
    const auto user = image.users->find(change.name);
    const auto mechanism = static_cast<auth::Scram>(change.mechanism);
    if (user == image.users->end() || !user->second.contains(mechanism)) return std::nullopt;
    return user->second.at(mechanism).salt;
  };
  return std::ranges::all_of(asked.deletions, [&](const auto& d) { return failed.contains(d.name) || !salt_of(d); }) &&
         std::ranges::all_of(asked.upsertions,
                             [&](const auto& u) { return failed.contains(u.name) || salt_of(u) == as_string(u.salt); });
}

bool is_shown(const MetadataImage& image, const wire::AlterClientQuotasRequest& asked,
              const wire::AlterClientQuotasResponse& done) {
  std::set<auth::QuotaEntity> failed;
  for (const auto& result : done.entries)
    if (result.error_code != 0) failed.insert(replication::entity_of(result.entity));
  for (const auto& entry : asked.entries) {
    const auth::QuotaEntity entity = replication::entity_of(entry.entity);
    if (asked.validate_only || failed.contains(entity)) continue;
    const auto known = image.quotas->find(entity);
    for (const auto& op : entry.ops) {
      const bool is_set = known != image.quotas->end() && known->second.contains(op.key);
      if (op.remove ? is_set : !is_set || known->second.at(op.key) != op.value) return false;
    }
  }
  return true;
}

/// What a request changes, in words and without secrets: one text for each of its entries.
std::vector<std::string> changes_in(const wire::CreateAclsRequest& asked, const wire::CreateAclsResponse&) {
  std::vector<std::string> out;
  out.reserve(asked.creations.size());
  for (const auto& made : asked.creations) out.push_back(replication::acl_of(made, made.resource_pattern_type).text());
  return out;
}

std::vector<std::string> changes_in(const wire::DeleteAclsRequest&, const wire::DeleteAclsResponse& done) {
  std::vector<std::string> out;
  for (const auto& result : done.filter_results)
    for (const auto& gone : result.matching_acls) out.push_back(replication::acl_of(gone, gone.pattern_type).text());
  return out;
}

std::vector<std::string> changes_in(const wire::AlterUserScramCredentialsRequest& asked,
                                    const wire::AlterUserScramCredentialsResponse&) {
  std::vector<std::string> out;
  const auto add = [&](const char* verb, const auto& change) {
    out.push_back(fmt::format("{} {} of {}", verb, name_of(static_cast<auth::Scram>(change.mechanism)), change.name));
  };
  for (const auto& deletion : asked.deletions) add("remove", deletion);
  for (const auto& upsertion : asked.upsertions) add("set", upsertion);
  return out;
}

std::vector<std::string> changes_in(const wire::AlterClientQuotasRequest& asked,
                                    const wire::AlterClientQuotasResponse&) {
  std::vector<std::string> out;
  if (asked.validate_only) return out;
  for (const auto& entry : asked.entries) {
    std::string& text = out.emplace_back();
    for (const auto& part : entry.entity) text += part.entity_type + "=" + part.entity_name.value_or("<default>") + " ";
    for (const auto& op : entry.ops) text += op.remove ? "no " + op.key + " " : fmt::format("{}={} ", op.key, op.value);
    if (!text.empty()) text.pop_back();
  }
  return out;
}

template <class Request, class Response>
void audit_change(Services& node, const auth::Identity& who, const Request& asked, const Response& done) {
  constexpr size_t kInputBytesMax = 2000;
  const std::vector<std::string> changes = changes_in(asked, done);
  if (!node.audit || changes.empty()) return;
  report_refusals(node);  // they came first
  std::string input = fmt::format("{}", fmt::join(changes, "; "));
  if (input.size() > kInputBytesMax)
    input = fmt::format("{}… ({} in all)", input.substr(0, kInputBytesMax), changes.size());
  node.audit({who, "KAFKA", std::string(wire::find_api(Request::kApiKey)->name), replication::refusal_of(done), input});
}

/// Responds once the change is in force on this node, so that the client's next request meets it.
template <class Request, class Response>
void change_security(const ApiRequest& request, Request sent, Reply<Response> reply) {
  Services& node = request.node;
  if (request.from_peer) return node.quorum.handle(sent, {request.version()}, std::move(reply));
  const auto body = std::make_shared<const Request>(std::move(sent));
  const auto decided = [&node, body, reply, who = request.connection->session.identity](Result<Response> result) {
    const auto response = std::make_shared<Response>(
        result ? std::move(*result) : replication::refuse<Response>(*body, wire_error(result.code())));
    audit_change(node, who, *body, *response);
    node.metadata_waiter.wait(
        node.replicas.image(),
        [body, response](const MetadataImage& image) { return is_shown(image, *body, *response); }, kOwnImageWithin,
        [response, reply](bool) { reply(std::move(*response)); });
  };
  node.quorum.call(*body, request.version(), kControllerTimeout, decided);
}

template <class Request, class Response>
void change_acls(const ApiRequest& request, Request body, Reply<Response> reply) {
  // A controller takes them from a broker in any case: a cluster gets its authorizers one node at a time.
  if (request.from_peer || request.node.authority.enforces())
    return change_security(request, std::move(body), std::move(reply));
  reply(replication::refuse<Response>(body, ErrorCode::security_disabled, "No Authorizer is configured."));
}

/// A user who could set the password of a super user or a node could read what is withheld from them. A client without
/// a login may still do so, because that is how a cluster gets its first users.
bool takes_over_super_user(const ApiRequest& request, const wire::AlterUserScramCredentialsRequest& body) {
  const auto is_privileged = [&](const auto& change) {
    return request.node.authority.authorizer().is_privileged("User:" + change.name);
  };
  return withholds_logins(request) && request.connection->session.identity.principal != auth::kAnonymous &&
         std::ranges::any_of(body.upsertions, is_privileged);
}

Status check_components(const std::vector<wire::DescribeClientQuotasRequest::ComponentData>& components) {
  const auto invalid = [](const char* why) { return Error(ErrorCode::invalid_request, "request", why); };
  std::set<std::string> types;
  for (const auto& c : components) {
    if (c.entity_type.empty()) return invalid("Invalid empty entity type.");
    if (!types.insert(c.entity_type).second)
      return invalid("An entity type cannot appear more than once in the filter.");
    if (c.entity_type != auth::kUserEntity && c.entity_type != auth::kClientEntity && c.entity_type != auth::kIpEntity)
      return Error(ErrorCode::unsupported_version, "request", "Unsupported entity type; use user, client-id or ip");
    if (c.match_type < 0 || c.match_type > 2) return invalid("Unknown match type");
    if ((c.match_type == 0) != c.match.has_value())
      return invalid("A name is needed for an exact match, and only there");
  }
  if (types.contains(auth::kIpEntity) && types.size() > 1)
    return invalid("IP filter component should not be used with user or clientId filter component.");
  return {};
}

}  // namespace

WEIR_API(CreateAcls, create_acls) { change_acls(request, std::move(body), std::move(reply)); }
WEIR_API(DeleteAcls, delete_acls) { change_acls(request, std::move(body), std::move(reply)); }
WEIR_API(AlterUserScramCredentials, alter_user_scram_credentials) {
  if (takes_over_super_user(request, body)) {
    const auth::Rights sender(request.node.authority, request.connection->session.identity);
    const Error denial = sender.deny(auth::Operation::alter, auth::ResourceType::cluster, auth::kCluster);
    return reply(replication::refuse<wire::AlterUserScramCredentialsResponse>(
        body, denial.code, "Only a user of super.users sets the password of a super user or a node."));
  }
  change_security(request, std::move(body), std::move(reply));
}
WEIR_API(AlterClientQuotas, alter_client_quotas) { change_security(request, std::move(body), std::move(reply)); }

WEIR_API(DescribeAcls, describe_acls) {
  using Response = wire::DescribeAclsResponse;
  if (!request.node.authority.enforces()) {
    return reply(
        replication::refuse<Response>(body, ErrorCode::security_disabled, "No Authorizer is configured on the broker"));
  }
  const auth::AclFilter filter = replication::filter_of(body);
  if (const Status valid = replication::check_filter(filter); !valid)
    return reply(replication::refuse<Response>(body, valid.code(), valid.error().detail));
  Response response;
  const auth::Acl* last = nullptr;
  for (const auto& [acl, id] : *request.image().acls) {
    if (!filter.matches(acl)) continue;
    if (last == nullptr || last->type != acl.type || last->pattern != acl.pattern || last->name != acl.name)
      response.resources.push_back({static_cast<int8_t>(acl.type), acl.name, static_cast<int8_t>(acl.pattern), {}});
    response.resources.back().acls.push_back(
        {acl.principal, acl.host, static_cast<int8_t>(acl.operation), static_cast<int8_t>(acl.effect)});
    last = &acl;
  }
  reply(std::move(response));
}

WEIR_API(DescribeUserScramCredentials, describe_user_scram_credentials) {
  const auth::UserTable& users = *request.image().users;
  std::map<std::string, int> asked;  // how often
  if (body.users)
    for (const auto& user : *body.users) ++asked[user.name];
  if (asked.empty())
    for (const auto& [name, credentials] : users) asked[name] = 1;
  wire::DescribeUserScramCredentialsResponse response;
  for (const auto& [name, times] : asked) {
    auto& result = response.results.emplace_back();
    result.user = name;
    const std::string shown = name.substr(0, replication::kSecurityNameBytesMax);
    if (times > 1) {
      result.error_code = wire_code(ErrorCode::duplicate_resource);
      result.error_message = "Cannot describe SCRAM credentials for the same user twice in a single request: " + shown;
    } else if (!users.contains(name)) {
      result.error_code = wire_code(ErrorCode::resource_not_found);
      result.error_message = "Attempt to describe a user credential that does not exist: " + shown;
    } else {
      for (const auto& [mechanism, credential] : users.at(name))
        result.credential_infos.push_back({static_cast<int8_t>(mechanism), credential.iterations});
    }
  }
  reply(std::move(response));
}

WEIR_API(DescribeClientQuotas, describe_client_quotas) {
  using Response = wire::DescribeClientQuotasResponse;
  if (const Status valid = check_components(body.components); !valid) {
    return reply(
        {.error_code = wire_code(valid.code()), .error_message = valid.error().detail, .entries = std::nullopt});
  }
  std::vector<Response::EntryData> entries;
  for (const auto& quota : *request.image().quotas) {
    const auth::QuotaEntity& entity = quota.first;
    const auto fits = [&](const auto& c) {
      constexpr int8_t kAnyName = 2;
      return entity.contains(c.entity_type) && (c.match_type == kAnyName || entity.at(c.entity_type) == c.match);
    };
    if ((body.strict && entity.size() != body.components.size()) || !std::ranges::all_of(body.components, fits))
      continue;
    auto& entry = entries.emplace_back();
    replication::set_entity(entry.entity, entity);
    for (const auto& [key, value] : quota.second) entry.values.push_back({key, value});
  }
  reply({.entries = std::move(entries)});
}

}  // namespace weir::broker
