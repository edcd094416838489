#pragma once
#include <memory>
#include <string>

#include "base/auth/rights.h"
#include "base/util/lifetime.h"
#include "broker/admission/admission.h"

namespace weir::broker {

class FetchOp;
class SaslSession;
struct KnownClient;

/// What is known about the client at the other end of a connection.
struct ClientSession {
  auth::Identity identity;
  /// False until the TLS handshake and the login that its listener demands are complete.
  bool authenticated = true;
  bool acts_without_login = false;              // it was anonymous when it took another's name
  std::shared_ptr<SaslSession> sasl;            // on a listener with SASL
  std::string software_name, software_version;  // from its ApiVersions request (KIP-511)
  bool told_metadata = false;                   // it has requested metadata on this connection
  bool deleted_topics = false;                  // since it last requested metadata
  std::string client_id;                        // of its latest request; the beginning of a long one
  std::shared_ptr<KnownClient> client;      // null before its first request after the login, and for the cluster's own
  std::shared_ptr<const int32_t> consumer;  // once it has fetched: see replication::FetchPositions
  bool is_own = false;                      // another node, or a dashboard
  bool reached_leader = false;              // it has sent a request that only a leader or coordinator serves
  int16_t api_key = -1;                     // of its latest request
  std::weak_ptr<FetchOp> fetch;             // its latest one
  Admission::Sender produced;
  Lifetime input;  // ends when the client has closed at least its sending side
};

}  // namespace weir::broker
