#include "broker/net/peer_route.h"

#include "base/text/printable.h"
#include "base/util/diag.h"

namespace weir::broker {
namespace {
constexpr Duration kPeerLineEvery = std::chrono::seconds(30);
constexpr size_t kQuietRounds = 2;  // a node that stops cuts some logins short
}  // namespace

void PeerRoute::failed(size_t index, const std::string& why, MonoTime now) {
  failures_[index] = why;
  if (index == current_) current_ = (index + 1) % ways_.size();
  if (++failure_count_ <= kQuietRounds * ways_.size() || now < next_line_) return;
  std::string reasons;
  for (size_t i = 0; i < ways_.size(); ++i) {
    if (failures_[i].empty()) return;
    reasons += fmt::format("{}as the listener {}: {}", i == 0 ? "" : "; and ", ways_[i].listener, failures_[i]);
  }
  WEIR_WARN("cannot connect to {} {}", peer_, printable(reasons));
  next_line_ = now + kPeerLineEvery;
  failure_logged_ = true;
}

void PeerRoute::worked(size_t index) {
  current_ = index;
  failure_count_ = 0;
  for (std::string& failure : failures_) failure.clear();
  if (std::exchange(failure_logged_, false)) WEIR_INFO("connected to {}", peer_);
}

void PeerRoute::denied(size_t index, MonoTime now) {
  if (now < next_line_) return;
  next_line_ = now + kPeerLineEvery;
  const PeerWay& way = ways_[index];
  const std::string principal = way.sasl ? "User:" + printable(way.sasl->user())
                                : way.tls
                                    ? "the user of this node's certificate (User:ANONYMOUS without ssl.client.auth)"
                                    : "User:ANONYMOUS";
  WEIR_WARN("{} does not let this node act as a node on the listener {}; add {} to super.users on all nodes", peer_,
            way.listener, principal);
}

}  // namespace weir::broker
