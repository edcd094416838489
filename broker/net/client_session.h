#pragma once
#include <string>

namespace weir::broker {

/// What is known about the client at the other end of a connection.
struct ClientSession {
  std::string software_name, software_version;  // from its ApiVersions request (KIP-511)
  bool told_metadata = false;                   // it has requested metadata on this connection
  bool deleted_topics = false;                  // since it last requested metadata
};

}  // namespace weir::broker
