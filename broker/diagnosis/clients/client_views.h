#pragma once
#include <vector>

#include "base/views/clients.h"
#include "broker/diagnosis/refusals/client_table.h"

namespace weir::broker {

inline constexpr size_t kListedClientsMax = 500;

/// The clients of one node, as far as `rights` may see them (docs/monitor/clients.md).
service::ClientsView clients_view(const ClientTable& table, const auth::Rights& rights, MonoTime now, WallMillis now_ms,
                                  std::string_view id_prefix = "");

/// Adds up the views of several nodes, and sorts the result.
service::ClientsView merge_clients(const std::vector<service::ClientsView>& views);

}  // namespace weir::broker
