#pragma once
#include <string_view>

#include "broker/api/handlers.h"

namespace weir::broker {

/// What the client of a request may do, and what the request's row in handlers.def asks of it. A response that comes
/// later may keep a copy.
class Access {
 public:
  using Operation = auth::Operation;
  using ResourceType = auth::ResourceType;

  Access(const ApiRequest& request, Operation operation, ResourceType resource)
      : node(request.node),
        version(request.version()),
        rights(request.rights()),
        operation(operation),
        resource(resource) {}

  /// Whether the row's operation is allowed on its resource of this name. A denial is recorded.
  bool allows(std::string_view name) const { return allows(operation, resource, name); }
  bool allows(Operation other, ResourceType type, std::string_view name) const {
    return rights.require(other, type, name).ok();
  }

  Services& node;
  int16_t version;
  auth::Rights rights;
  Operation operation;
  ResourceType resource;
};

/// Declares the guard of an API. It runs before the handler, unless the client may do everything. It either responds
/// and returns false, or returns true, after it has taken out of `body` what is not allowed and wrapped `reply` to put
/// the errors into the response.
#define WEIR_GUARD(Name) bool guard(const Access& access, wire::Name##Request& body, Reply<wire::Name##Response>& reply)

#define HANDLER(Name, snake, operation, resource, quota) WEIR_GUARD(Name);
#include "broker/api/handlers.def"

}  // namespace weir::broker
