#include "broker/net/pending_logins.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace weir::broker {

void PendingLogins::add(ConnectionPtr connection, MonoTime now) {
  if (all_.size() >= kMax) forget_finished();
  if (all_.size() >= kMax) make_room();
  all_.push_back({std::move(connection), now + kTimeMax});
}

void PendingLogins::forget_finished() {
  std::erase_if(all_, [](const Pending& p) { return p.connection->closed() || p.connection->session.authenticated; });
}

void PendingLogins::make_room() {
  std::map<std::string_view, size_t> by_host;
  for (const Pending& p : all_) ++by_host[p.connection->peer().host];
  size_t most = 0;
  for (const auto& [host, count] : by_host) most = std::max(most, count);
  size_t left = kMax / 32;  // several at once, so that a flood does not pay for this with each connection
  for (const Pending& p : all_) {
    if (left == 0) break;
    if (2 * by_host[p.connection->peer().host] <= most) continue;
    --left;
    p.connection->refuse(
        RefusalCause::connection_limit,
        fmt::format("it has not authenticated yet, and {} connections of the listener {} wait for that", kMax,
                    p.connection->listener()));
  }
  forget_finished();
}

void PendingLogins::tick(MonoTime now) {
  forget_finished();
  for (Pending& p : all_) {
    if (p.connection->open_requests() > 0) p.deadline = now + kTimeMax;
    if (now < p.deadline) continue;
    p.connection->refuse(RefusalCause::login_timeout,
                         fmt::format("it has not completed its TLS handshake or login on the listener {} within {} s",
                                     p.connection->listener(), kTimeMax / std::chrono::seconds(1)));
  }
}

}  // namespace weir::broker
