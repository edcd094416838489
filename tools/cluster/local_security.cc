#include "tools/cluster/local_security.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/config/listener_settings.h"
#include "base/tls/local_ca.h"
#include "tools/cluster/client_files.h"

namespace weir::cluster {
namespace {

constexpr const char *kCaKeyFile = "ca.key", *kNodeKeyFile = "node.pem";
constexpr std::chrono::seconds kLocalCertificatesLast = std::chrono::days(3650);

std::string file_in(const std::string& dir, const char* name) {
  return (std::filesystem::absolute(dir).lexically_normal() / name).string();
}

}  // namespace

Settings security_settings(const std::string& dir) {
  return {{"listener.security.protocol.map", "SASL_SSL:SASL_SSL,PEER:SSL,CONTROLLER:SSL"},
          {"inter.broker.listener.name", "PEER"},
          {"ssl.keystore.type", "PEM"},
          {"ssl.keystore.location", file_in(dir, kNodeKeyFile)},
          {"ssl.truststore.type", "PEM"},
          {"ssl.truststore.location", file_in(dir, kCaFile)},
          {"listener.name.peer.ssl.client.auth", "required"},
          {"listener.name.controller.ssl.client.auth", "required"},
          {"sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN"},
          {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
          {"super.users", kSuperUsers}};
}

bool is_secured(const LocalCluster& cluster) {
  config::Values first = cluster.properties(1);
  std::error_code missing;
  return first["listeners"].starts_with("SASL_SSL://") && first["inter.broker.listener.name"] == "PEER" &&
         std::filesystem::exists(file_in(cluster.dir(), kCaFile), missing);
}

Status check_room_for_secrets(const std::string& dir) {
  for (const char* name : {kCaFile, kCaKeyFile, kNodeKeyFile, kClientFile, kKcatFile, kPasswordFile}) {
    if (std::error_code missing; !std::filesystem::exists(file_in(dir, name), missing)) continue;
    return Error::complete(
        ErrorCode::invalid_argument, "local cluster",
        fmt::format("--secure would replace {}; move it away, or choose another --dir", file_in(dir, name)));
  }
  return {};
}

Status make_private_log_dir(const std::string& log_dir) {
  std::error_code code;
  if (std::filesystem::create_directories(log_dir, code))
    std::filesystem::permissions(log_dir, std::filesystem::perms::owner_all, code);
  if (!code) return {};
  return Error::complete(ErrorCode::io_error, "local cluster",
                         fmt::format("{} cannot be made: {}", log_dir, code.message()));
}

bool is_secret_setting(std::string_view name, std::string_view value) {
  const auto own = config::listener_key(name);
  const config::KeyInfo* key = own ? own->key : config::find_broker_key(name);
  if (key == nullptr || !key->is_secret() || key->name.find("certificate") != std::string::npos) return false;
  if (name.ends_with(".url")) return value.find('@') != std::string_view::npos;
  if (name.ends_with(".jaas.config"))
    return RE2::PartialMatch(std::string(value), R"((password|Secret|user_\S+)\s*=\s*"?([^"$\s]|\$[^{]))");
  return !value.empty() && !value.starts_with("${");
}

bool holds_secrets(std::string_view properties) {
  const auto values = config::parse_properties(properties);
  return values && std::ranges::any_of(*values, [](const auto& v) { return is_secret_setting(v.first, v.second); });
}

Status make_secrets(const LocalCluster& cluster, const StoreAdmin& store_admin) {
  const std::string& dir = cluster.dir();
  const std::string password = new_password();
  std::vector<std::string> log_dirs;
  for (const int node : cluster.nodes()) {
    const std::string listed = cluster.properties(node)["log.dirs"];
    TRY(make_private_log_dir(log_dirs.emplace_back(listed.substr(0, listed.find(',')))));
  }
  TRY(store_admin(log_dirs, password));
  // Browsers tell authorities apart by their names.
  TRY_ASSIGN(const auto ca, tls::make_ca("Weir local CA " + new_password().substr(0, 8), kLocalCertificatesLast));
  TRY_ASSIGN(const auto node, tls::issue(ca, "weir-node", {"localhost", "127.0.0.1", "::1"}, kLocalCertificatesLast));
  TRY(write_private_file(file_in(dir, kCaKeyFile), ca.key));
  TRY(write_private_file(file_in(dir, kNodeKeyFile), node.key + node.certificate));
  TRY(write_private_file(file_in(dir, kCaFile), ca.certificate));
  using std::filesystem::perms;
  std::error_code ignored;  // its owner can still read it
  std::filesystem::permissions(file_in(dir, kCaFile), perms::group_read | perms::others_read,
                               std::filesystem::perm_options::add, ignored);
  return write_admin_files(cluster, password);
}

Status write_admin_files(const LocalCluster& cluster, const std::string& password) {
  const std::string &dir = cluster.dir(), bootstrap = cluster.bootstrap(cluster.voters());
  TRY(write_private_file(file_in(dir, kPasswordFile), password + "\n"));
  TRY(write_private_file(file_in(dir, kClientFile),
                         java_properties({{"bootstrap.servers", bootstrap},
                                          {"security.protocol", "SASL_SSL"},
                                          {"ssl.truststore.type", "PEM"},
                                          {"ssl.truststore.location", file_in(dir, kCaFile)},
                                          {"sasl.mechanism", "SCRAM-SHA-256"},
                                          {"sasl.jaas.config", scram_login(kAdmin, password)}})));
  // kcat knows no escapes.
  return write_private_file(file_in(dir, kKcatFile),
                            fmt::format("bootstrap.servers={}\nsecurity.protocol=SASL_SSL\nssl.ca.location={}\n"
                                        "sasl.mechanism=SCRAM-SHA-256\nsasl.username={}\nsasl.password={}\n",
                                        bootstrap, file_in(dir, kCaFile), kAdmin, password));
}

}  // namespace weir::cluster
