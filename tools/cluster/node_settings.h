#pragma once
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "base/config/properties.h"
#include "base/util/result.h"

namespace weir::cluster {

/// Keys and values of server.properties, in their order in the file.
using Settings = std::vector<std::pair<std::string, std::string>>;

/// The settings of every new node of a local cluster, except for its addresses.
Settings settings_of_new_node(const std::string& dir, int node, int nodes);

/// First ports of a cluster, those of node 1; the other nodes count up.
struct Ports {
  int kafka = 0, http = 0, controller = 0;
  int peers = 0;  // only a secure cluster has a listener for them
};
/// Listeners of one node: the first for clients, a separate one for controllers, because on a shared listener any
/// client could start elections. Nodes 1 to `voters` are controllers; later ones lack that listener.
Settings listeners_of(const Ports& ports, int node, int voters);

/// HOST:PORT of the first of a node's `listeners`, which is the one for clients.
std::string client_address(const std::string& listeners);

/// Whether a node's first listener has neither TLS nor SASL.
bool is_plaintext(config::Values properties);

/// The URL for a value of weir.http.listeners; empty for none.
std::string dashboard_url(const std::string& listeners);

/// Empty if the file cannot be read.
std::string properties_text(const std::filesystem::path& file);
/// The file's text with the lines of these keys changed and the missing ones added; every other line stays as it is.
std::string with_settings(const std::string& text, const Settings& settings);

/// The file's text without the lines of these keys.
std::string without_settings(const std::string& text, const std::vector<std::string>& keys);

/// Errors: invalid_argument if a node would not start with this text; the error names `path`.
Status check_properties(const std::string& path, const std::string& text);

/// Whether a port is free on 127.0.0.1.
bool is_free(int port);

}  // namespace weir::cluster
