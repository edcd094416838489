#include "tools/console/client_routes.h"

namespace weir::console {

void add_group_routes(service::RouteTable&, ClientWork&) {}

}  // namespace weir::console
