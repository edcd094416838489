#pragma once
#include <string_view>

#include "broker/api/handlers.h"

namespace weir::broker {

/// What the client of a request may do, and what the request's row in handlers.def asks of it.
struct Access {
  Access(const ApiRequest& of, auth::Operation needed, auth::ResourceType on)
      : request(of), rights(of.rights()), operation(needed), resource(on) {}

  /// The row's operation on its resource of this name. A denial is recorded.
  Status require(std::string_view name) const { return rights.require(operation, resource, name); }

  const ApiRequest& request;
  const auth::Rights rights;
  const auth::Operation operation;
  const auth::ResourceType resource;
};

/// Declares the guard of an API. It runs before the handler, unless the client may do everything. It either responds
/// and returns false, or returns true after it has taken out of `body` what is not allowed, and has wrapped `reply` to
/// put the errors into the response (screen.h). Those of Produce and Fetch are beside their handlers, all others in
/// broker/security/guard. Kafka: KafkaApis and ControllerApis.
#define WEIR_GUARD(Name) bool guard(const Access& access, wire::Name##Request& body, Reply<wire::Name##Response>& reply)

#define HANDLER(Name, snake, operation, resource, quota) WEIR_GUARD(Name);
#include "broker/api/handlers.def"

}  // namespace weir::broker
