#include "base/service/scan_service.h"
#include "broker/api/handlers.h"

namespace weir::broker {

WEIR_API(WeirScan, weir_scan) {
  if (request.node.scans) return request.node.scans->scan(request.connection.get(), std::move(body), std::move(reply));
  wire::WeirScanResponse response;
  response.scans.resize(body.scans.size());
  for (auto& s : response.scans) s.error_code = wire_code(ErrorCode::broker_not_available);
  reply(std::move(response));
}

}  // namespace weir::broker
