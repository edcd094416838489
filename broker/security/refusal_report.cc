#include "broker/security/refusal_report.h"

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/text/printable.h"
#include "broker/context/services.h"
#include "broker/security/rights/node_authority.h"

namespace weir::broker {

void report_refusals(Services& node) {
  const NodeAuthority::Refusals refusals = node.authority.take_refusals(node.runtime.now());
  for (const auth::Refusal& r : refusals.noted) {
    const bool login = r.kind == auth::Refusal::Kind::login;
    WEIR_WARN("{} {} from {}: {}", login ? "failed login of" : "denied to", printable(r.who.principal), r.who.host,
              printable(r.what));
    if (!node.audit) continue;
    node.audit({r.who, login ? "LOGIN" : "DENIED", r.what,
                login ? ErrorCode::sasl_authentication_failed : ErrorCode::permission_denied});
  }
  if (refusals.left_out == 0) return;
  const std::string more = fmt::format("{} more denials and failed logins in the last minute", refusals.left_out);
  WEIR_WARN("{}", more);
  if (node.audit) node.audit({{""}, "DENIED", more, ErrorCode::permission_denied});
}

}  // namespace weir::broker
