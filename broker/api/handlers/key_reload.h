#pragma once
#include "base/wire/messages/incremental_alter_configs.h"
#include "broker/api/api.h"

/// Kafka's users have a broker read its key store again by setting its location to the value that it has (KIP-226).
namespace weir::broker {

/// Whether the request alters nothing but ssl.* settings of one broker.
bool asks_for_key_reload(const wire::IncrementalAlterConfigsRequest& body);
/// Responds once the files are read. It stores nothing, so it refuses values that the node was not started with.
void reload_keys(const ApiRequest& request, const wire::IncrementalAlterConfigsRequest& body,
                 Reply<wire::IncrementalAlterConfigsResponse> reply);

}  // namespace weir::broker
