#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/auth/quota.h"
#include "broker/security/rights/quota_rate.h"

namespace weir::broker {

/// Limits of connections; the value of an unset one is that of Kafka's settings.
struct ConnectionCaps {
  static constexpr int32_t kUnlimited = INT32_MAX;
  int32_t open = kUnlimited;  // max.connections
  int32_t rate = kUnlimited;  // max.connection.creation.rate
};

/// Whom a listener is for. That decides which limits apply besides its own.
enum class ListenerUse : uint8_t {
  clients,      // all
  brokers,      // those of addresses: it is the inter-broker listener, and clients have another one
  controllers,  // none
};

/// Which new connections a node takes, and when (KIP-308, KIP-402, KIP-612). Addresses are spelled as the node's
/// sockets report them.
class ConnectionQuotas {
 public:
  struct Verdict {
    const char* refused_by = nullptr;  // the setting or quota; null: the connection counts until release()
    Duration delay{0};                 // before it is served, or closed
  };
  /// A connection that would wait longer for its turn is refused: its client will have given up.
  static constexpr Duration kWaitMax = 30s;
  /// Further addresses with the default quota share one budget.
  static constexpr size_t kAddressesMax = 50'000;

  ConnectionQuotas(QuotaWindows windows, ConnectionCaps of_node, int32_t per_address)
      : windows_(windows), node_{of_node, QuotaRate(windows)}, per_address_(per_address) {}

  void add_listener(const std::string& name, ListenerUse use, ConnectionCaps caps);
  /// max.connections.per.ip.overrides.
  void set_override(const std::string& address, int32_t open) { overrides_[address] = open; }
  /// connection_creation_rate by address; "" has the default.
  void set_rates(std::map<std::string, double> rates);

  /// Precondition: the listener was added.
  Verdict admit(const std::string& listener, const std::string& address, MonoTime now);
  void release(const std::string& listener, const std::string& address);

  struct Use {
    std::string what;
    const char* setting;
    int32_t open, limit;
  };
  /// For each limit that is set. Of the addresses, the one with the most connections.
  std::vector<Use> use() const;

 private:
  struct Scope {
    ConnectionCaps caps;
    QuotaRate created;
    int32_t open = 0;
    ListenerUse use = ListenerUse::clients;
    MonoTime busy_until{};  // delayed connections take turns
  };
  const char* full(const Scope& listener, const std::string& address) const;
  Duration address_delay(const std::string& address, MonoTime now);
  /// The delay of one more connection, at most a window.
  Duration delay_of(const QuotaRate& rate, double limit, MonoTime now) const;

  QuotaWindows windows_;
  Scope node_;
  std::map<std::string, Scope> listeners_;
  int32_t per_address_;
  std::map<std::string, int32_t> overrides_, open_;
  std::map<std::string, double> rates_;
  std::map<std::string, QuotaRate> created_;
  MonoTime next_expiry_;
};

}  // namespace weir::broker
