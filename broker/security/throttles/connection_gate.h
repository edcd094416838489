#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "base/config/config.h"
#include "base/io/runtime.h"
#include "broker/context/delayed_tasks.h"
#include "broker/security/rights/quota_connections.h"

namespace weir::io {
class Resolver;
}

namespace weir::broker {

struct ListenPlan;
class ClientTable;
struct ClientRefusal;

QuotaWindows quota_windows(const config::BrokerConfig& config);

/// Applies the limits of connections to accepted sockets, before anything is read from them. The driver of
/// ConnectionQuotas. Lives on the event loop, and outlives the listeners.
class ConnectionGate {
 public:
  /// Takes over the socket. It counts as open for as long as `place` is kept.
  using Serve = std::function<void(std::shared_ptr<void> place)>;

  ConnectionGate(io::Runtime& runtime, const config::BrokerConfig& config, ClientTable& clients);
  ~ConnectionGate();
  /// Errors: invalid_config.
  Status configure(const config::BrokerConfig& config, const ListenPlan& plan);
  void set_quotas(const auth::QuotaTable& table);

  /// Calls `serve` or closes the socket, now or later.
  void admit(const std::string& listener, io::SocketId socket, const io::Endpoint& peer, Serve serve);

  const ConnectionQuotas& quotas() const { return quotas_; }
  uint64_t refused() const { return refused_; }
  uint64_t delayed() const { return delayed_; }

 private:
  Status add_override(const std::string& entry);
  void count(const io::Endpoint& peer, ClientRefusal refusal);
  void refuse(const std::string& listener, io::SocketId socket, const io::Endpoint& peer,
              ConnectionQuotas::Verdict verdict);
  void hold(io::SocketId socket, Duration delay, std::function<void()> then);

  io::Runtime& runtime_;
  ClientTable& clients_;
  ConnectionQuotas quotas_;
  std::unique_ptr<io::Resolver> resolver_;  // for overrides that name a host
  std::set<io::SocketId> held_;
  DelayedTasks later_{runtime_};
  uint64_t refused_ = 0, delayed_ = 0, logged_ = 0;
  MonoTime log_next_{INT64_MIN / 2};
};

}  // namespace weir::broker
