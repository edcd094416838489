#include "tools/console/client_routes.h"

namespace weir::console {

void add_record_routes(service::RouteTable&, ClientWork&) {}

}  // namespace weir::console
