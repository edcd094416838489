#pragma once
#include "base/wire/messages/alter_client_quotas.h"
#include "base/wire/messages/alter_user_scram_credentials.h"
#include "base/wire/messages/create_acls.h"
#include "base/wire/messages/delete_acls.h"
#include "replication/controller/controller_state.h"
#include "replication/metadata/weir_version.h"

/// Changes of ACLs, SCRAM credentials and quotas, with the errors of Kafka's controller.
namespace weir::replication {

/// The most ACLs, users and entities with quotas, each.
inline constexpr size_t kSecurityEntriesMax = 100'000;
/// The most entries that one request may change, as in Kafka, and the longest name in one.
inline constexpr size_t kSecurityChangesMax = 10'000, kSecurityNameBytesMax = 1024;

ControllerDecision<wire::CreateAclsResponse> decide(const ControllerContext& c, const wire::CreateAclsRequest& r);
ControllerDecision<wire::DeleteAclsResponse> decide(const ControllerContext& c, const wire::DeleteAclsRequest& r);
ControllerDecision<wire::AlterUserScramCredentialsResponse> decide(const ControllerContext& c,
                                                                   const wire::AlterUserScramCredentialsRequest& r);
ControllerDecision<wire::AlterClientQuotasResponse> decide(const ControllerContext& c,
                                                           const wire::AlterClientQuotasRequest& r);

/// Errors: invalid_request if one of its enumerators is unknown.
Status check_filter(const auth::AclFilter& filter);

/// The filter of a DescribeAcls request, or one of a DeleteAcls request.
template <class Filter>
auth::AclFilter filter_of(const Filter& f) {
  return {.type = static_cast<auth::ResourceType>(f.resource_type_filter),
          .pattern = static_cast<auth::Pattern>(f.pattern_type_filter),
          .name = f.resource_name_filter,
          .principal = f.principal_filter,
          .host = f.host_filter,
          .operation = static_cast<auth::Operation>(f.operation),
          .effect = static_cast<auth::Effect>(f.permission_type)};
}

}  // namespace weir::replication
