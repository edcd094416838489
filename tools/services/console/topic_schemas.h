#pragma once
#include "base/schema/registry_client.h"
#include "base/service/service.h"

namespace weir::console {

/// Serves `GET /v1/topics/NAME/schemas`.
Result<service::Reply> get_topic_schemas(const schema::RegistryClient& registry, const service::Request& request);

}  // namespace weir::console
