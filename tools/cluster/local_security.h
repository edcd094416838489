#pragma once
#include <functional>
#include <string>
#include <vector>

#include "tools/cluster/local_cluster.h"
#include "tools/cluster/node_settings.h"

/// A local cluster with `--secure`. Clients log in over TLS; nodes know each other by a certificate, on listeners of
/// their own. docs/operate/security.md lists the files.
namespace weir::cluster {

inline constexpr const char* kAdmin = "admin";
inline constexpr const char* kSuperUsers = "User:admin;User:CN=weir-node";
inline constexpr const char *kCaFile = "ca.pem", *kClientFile = "client.properties", *kKcatFile = "kcat.properties",
                            *kPasswordFile = "admin.password";

/// What each node's file needs besides the listeners SASL_SSL, PEER and CONTROLLER. It holds no secret.
Settings security_settings(const std::string& dir);
/// Whether the cluster was founded with these settings.
bool is_secured(const LocalCluster& cluster);

/// Gives these log directories, which are not formatted yet, the user kAdmin.
using StoreAdmin = std::function<Status(const std::vector<std::string>& log_dirs, const std::string& password)>;

/// Errors: invalid_argument if make_secrets() would replace a file.
Status check_room_for_secrets(const std::string& dir);
/// Makes the authority, the nodes' certificate and the admin, once the nodes' files are written.
Status make_secrets(const LocalCluster& cluster, const StoreAdmin& store_admin);
/// Writes the files that hold the admin's password and the nodes' addresses.
Status write_admin_files(const LocalCluster& cluster, const std::string& password);
/// Creates a node's log directory for its owner alone: it will hold the keys of users and the passwords of jobs.
Status make_private_log_dir(const std::string& log_dir);

/// Whether the value is a token, password or key, rather than a placeholder or something public.
bool is_secret_setting(std::string_view name, std::string_view value);
/// Whether the text of a node's properties file has such a setting.
bool holds_secrets(std::string_view properties);

}  // namespace weir::cluster
