#pragma once
#include <vector>

#include "broker/net/connection.h"

namespace weir::broker {

/// A listener's connections whose TLS handshake or login is not complete. It bounds their number and their time.
class PendingLogins {
 public:
  static constexpr size_t kMax = 1024;
  static constexpr Duration kTimeMax = std::chrono::seconds(15);

  /// At the limit, older ones make room, from the address that has most. So those who never log in cannot keep others
  /// out.
  void add(ConnectionPtr connection, MonoTime now);
  /// Closes those that are late. While the node owes a response, as at its start, their time begins again.
  void tick(MonoTime now);
  void clear() { all_.clear(); }

 private:
  struct Pending {
    ConnectionPtr connection;
    MonoTime deadline;
  };
  void forget_finished();
  void make_room();

  std::vector<Pending> all_;  // in order of arrival
};

}  // namespace weir::broker
