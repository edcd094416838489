#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/config/properties.h"
#include "base/util/result.h"
#include "base/util/types.h"

struct ssl_st;
struct ssl_ctx_st;

namespace weir::tls {

struct FreeSession {
  void operator()(ssl_st* session) const;
};
/// OpenSSL's SSL object.
using Session = std::unique_ptr<ssl_st, FreeSession>;

struct Certificate {
  std::string subject;  // RFC 2253
  std::string source;   // its file, or the setting that holds it
  WallMillis expires_ms = 0;
  /// Connections fail without it: it is in the own chain, or signed that, or is the trusted one that lasts longest.
  bool vital = true;
};

/// Keys, trusted certificates and protocol choices for one side of TLS connections. Any thread may use it.
class Context {
 public:
  enum class Side : uint8_t { server, client };
  /// From Kafka's ssl.* settings; a client may also have librdkafka's. Reads the files. Errors: invalid_config, naming
  /// the key and the next step, and never a secret.
  static Result<std::shared_ptr<Context>> load(const config::Values& settings, Side side);
  virtual ~Context() = default;

  /// A session without a transport, before its handshake. A client's checks that the server's certificate is for
  /// `host`, a name or an address, unless the settings turn that off.
  virtual Session session(const std::string& host = {}) const = 0;
  /// What session() uses at the moment, for libraries that make their own sessions.
  virtual std::shared_ptr<ssl_ctx_st> native() const = 0;
  /// After a server's handshake: the principal of the client's certificate, by ssl.principal.mapping.rules;
  /// User:ANONYMOUS without one. Errors: sasl_authentication_failed if no rule fits.
  virtual Result<std::string> principal_of(const ssl_st& session) const = 0;

  /// Reads the files again. Returns a context with their contents, to be tried before adopt(); null if they have not
  /// changed. Blocks. Errors: as load(); also if the new certificate has expired or has a flaw() that this one lacks.
  virtual Result<std::shared_ptr<const Context>> renewed() = 0;
  /// Later sessions use what renewed() has returned.
  virtual void adopt(const Context& renewed) = 0;
  /// Why every peer would refuse the own certificate at the moment, other than its expiry; empty if there is no reason.
  virtual std::string flaw() const = 0;
  /// The own chain, then the trusted certificates that the settings name.
  virtual std::vector<Certificate> certificates() const = 0;
};

/// Shakes hands in memory, and returns the client's principal. With an empty `host`, any name will do for the server.
/// Errors: invalid_config with the reason of the side that refuses; those of principal_of().
Result<std::string> try_handshake(const Context& client, const Context& server, const std::string& host);

/// Why the call on `session` that has just failed did so, with the next step. Call it on the same thread.
std::string failure_of(ssl_st& session);
/// Whether that failure is the peer's certificate, or its lack of one. Call it before failure_of().
bool refused_certificate(const ssl_st& session);
/// The subject of the certificate that the peer presented, valid or not; empty without one.
std::string presented_subject(const ssl_st& session);

}  // namespace weir::tls
