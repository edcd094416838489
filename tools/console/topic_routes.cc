#include "tools/console/client_routes.h"

namespace weir::console {

void add_topic_routes(service::RouteTable&, ClientWork&) {}

}  // namespace weir::console
