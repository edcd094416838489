#include "base/tls/renewal.h"

#include <fmt/format.h>

#include "base/text/printable.h"

namespace weir::tls {
namespace {

Error refusal_on(const std::string& listener, std::string_view why) {
  return {ErrorCode::invalid_config, "tls", fmt::format("between nodes on the listener {}, {}", listener, why)};
}

}  // namespace

Result<std::string> Pairing::meet(const Context& as_client, const Context& as_server) const {
  Result<std::string> principal = try_handshake(as_client, as_server, host);
  if (!principal) return refusal_on(listener, principal.error().detail);
  return principal;
}

void Renewal::prepare() {
  for (const auto& context : contexts_) next_.push_back(context->renewed());
  const auto newest = [&](size_t i) -> const Context& { return changes(i) ? **next_[i] : *contexts_[i]; };
  for (size_t i = 0; i < pairings_.size(); ++i) {
    const Pairing& p = pairings_[i];
    const bool changed = changes(p.client) || changes(p.server);
    if (!changed && p.failure.empty()) continue;
    const Result<std::string> before = p.meet(*contexts_[p.client], *contexts_[p.server]);
    trials_.push_back({i, before, changed ? p.meet(newest(p.client), newest(p.server)) : before});
  }
}

/// Also holds back the other contexts with the same certificate file, so that the node has one identity.
void Renewal::refuse(const Pairing& pairing, const Error& why) {
  const std::string file = contexts_[pairing.server]->certificates().at(0).source;
  for (size_t i = 0; i < contexts_.size(); ++i) {
    if (!changes(i)) continue;
    const std::vector<Certificate> own = contexts_[i]->certificates();
    if (i == pairing.client || (!own.empty() && own[0].source == file)) next_[i] = why;
  }
}

std::vector<Result<bool>> Renewal::apply(const std::function<bool(const std::string&)>& may_act_as_node) {
  for (const Trial& trial : trials_) {
    const Pairing& p = pairings_[trial.pairing];
    if (!trial.before) continue;  // there is nothing to lose
    if (!trial.after)
      refuse(p, trial.after.error());
    else if (p.names_user && may_act_as_node(*trial.before) && !may_act_as_node(*trial.after))
      refuse(p, refusal_on(p.listener, fmt::format("this node would be {}, who lacks a node's rights; keep the "
                                                   "subject, or add the new one to super.users first",
                                                   printable(*trial.after))));
  }
  for (const Trial& trial : trials_) {
    Pairing& p = pairings_[trial.pairing];
    const Result<std::string>& in_use = changes(p.client) || changes(p.server) ? trial.after : trial.before;
    p.failure = in_use ? "" : in_use.error().detail;
  }
  std::vector<Result<bool>> out;
  for (size_t i = 0; i < contexts_.size(); ++i) {
    if (changes(i)) contexts_[i]->adopt(**next_[i]);
    out.push_back(next_[i] ? Result<bool>(changes(i)) : next_[i].error());
  }
  return out;
}

}  // namespace weir::tls
