#include "broker/net/peer_route.h"

#include "base/auth/rights.h"
#include "base/text/ascii.h"
#include "base/text/diag.h"
#include "base/text/printable.h"

namespace weir::broker {
namespace {
constexpr Duration kPeerLineEvery = std::chrono::seconds(30);
constexpr size_t kQuietRounds = 2;  // a node that stops cuts some logins short
}  // namespace

void PeerRoute::failed(size_t index, const std::string& why, MonoTime now) {
  failures_[index] = why;
  if (index == current_) current_ = (index + 1) % ways_.size();
  failing_.add(now);
  if (++failure_count_ <= kQuietRounds * ways_.size() || now < next_line_ || reasons().empty()) return;
  WEIR_WARN("cannot connect to {} {}", peer_, reasons());
  next_line_ = now + kPeerLineEvery;
  failure_logged_ = true;
}

std::string PeerRoute::reasons() const {
  std::string out;
  for (size_t i = 0; i < ways_.size(); ++i) {
    if (failures_[i].empty()) return {};
    out += fmt::format("{}as the listener {}: {}", i == 0 ? "" : "; and ", ways_[i].listener, failures_[i]);
  }
  return printable(out);
}

std::string PeerRoute::failure(MonoTime now) const {
  if (failing_.lasts(now) && !reasons().empty()) return peer_ + " " + reasons();
  if (!denials_.lasts(now)) return {};
  return fmt::format("{} as the listener {}: it denies this node a node's rights; see this node's log", peer_,
                     ways_[current_].listener);
}

void PeerRoute::worked(size_t index) {
  current_ = index;
  failure_count_ = 0;
  failing_ = {failing_.gap_max};
  for (std::string& failure : failures_) failure.clear();
  if (std::exchange(failure_logged_, false)) WEIR_INFO("connected to {}", peer_);
}

void PeerRoute::denied(size_t index, MonoTime now) {
  denials_.add(now);
  if (now < next_line_) return;
  next_line_ = now + kPeerLineEvery;
  const PeerWay& way = ways_[index];
  std::string advice = advice_for_node(auth::kAnonymous, way.listener);
  if (way.sasl)
    advice = advice_for_node(way.sasl->user().empty() ? "the user of its token" : "User:" + way.sasl->user(),
                             way.listener);
  WEIR_WARN("{} does not let this node act as a node on the listener {}; {}", peer_, way.listener, advice);
}

std::string advice_for_node(const std::string& principal, const std::string& listener) {
  if (principal != auth::kAnonymous)
    return fmt::format("if only nodes can log in under that name, add {} to super.users on every node",
                       printable(principal));
  return fmt::format(
      "nodes must prove who they are: use SASL there, or SSL with listener.name.{}.ssl.client.auth=required, "
      "and list the name of their login or certificate in super.users",
      ascii_lower(listener));
}

}  // namespace weir::broker
