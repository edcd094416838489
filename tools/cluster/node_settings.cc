#include "tools/cluster/node_settings.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/config/config.h"
#include "base/text/ascii.h"
#include "base/text/saved_text.h"
#include "base/text/split.h"
#include "base/text/url_text.h"
#include "tools/cluster/local_cluster.h"

namespace weir::cluster {
namespace {

std::string loopback(int first_port, int node) { return fmt::format("127.0.0.1:{}", first_port + node - 1); }

}  // namespace

Settings settings_of_new_node(const std::string& dir, int node, int nodes) {
  const std::string rf = std::to_string(std::min(nodes, 3));
  const auto data = std::filesystem::absolute(std::filesystem::path(dir) / fmt::format("data-{}", node));
  return {{"process.roles", "broker,controller"},
          {"node.id", std::to_string(node)},
          {"log.dirs", data.string()},
          {"default.replication.factor", rf},
          {"min.insync.replicas", nodes > 1 ? "2" : "1"},
          {"offsets.topic.replication.factor", rf},
          {"group.initial.rebalance.delay.ms", "0"}};
}

Settings listeners_of(const Ports& ports, int node, int voters) {
  std::string quorum;
  for (int v = 1; v <= voters; ++v)
    quorum += fmt::format("{}{}@{}", v > 1 ? "," : "", v, loopback(ports.controller, v));
  const std::string kafka = ports.peers == 0 ? "PLAINTEXT://" + loopback(ports.kafka, node)
                                             : fmt::format("SASL_SSL://{},PEER://{}", loopback(ports.kafka, node),
                                                           loopback(ports.peers, node));
  Settings out{
      {"controller.quorum.voters", quorum},
      {"listeners", node > voters ? kafka : fmt::format("{},CONTROLLER://{}", kafka, loopback(ports.controller, node))},
      {"advertised.listeners", kafka},
      {"controller.listener.names", "CONTROLLER"}};
  if (ports.peers == 0) out.emplace_back("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
  return out;
}

bool is_plaintext(config::Values properties) {
  const std::string listeners = ascii_upper(trim_blanks(properties["listeners"]));
  const std::string name(split_scheme(listeners).name);
  std::string protocol = name;
  for (const std::string& item : split_list(ascii_upper(properties["listener.security.protocol.map"])))
    if (item.starts_with(name + ":")) protocol = item.substr(name.size() + 1);
  return protocol != "SSL" && !protocol.starts_with("SASL_");
}

std::string dashboard_url(const std::string& listeners) {
  return listeners.empty() || listeners.find("://") < listeners.find(',') ? listeners : "http://" + listeners;
}

std::string client_address(const std::string& listeners) {
  return std::string(split_scheme(listeners.substr(0, listeners.find(','))).rest);
}

std::string properties_text(const std::filesystem::path& file) {
  std::stringstream text;
  text << std::ifstream(file).rdbuf();
  return text.str();
}

std::string with_settings(const std::string& text, const Settings& settings) {
  std::vector<std::string> lines;
  std::istringstream in(clean_text(text));
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  for (const auto& [key, value] : settings) {
    std::string wanted = key;
    wanted += '=';
    for (const char c : value) wanted += c == '\\' ? "\\\\" : c == '\n' ? "\\n" : c == '\r' ? "\\r" : std::string(1, c);
    auto names_key = [&key = key](const std::string& line) {
      return line.size() > key.size() && line.starts_with(key) && line[key.size()] == '=';
    };
    auto at = std::find_if(lines.begin(), lines.end(), names_key);
    if (at == lines.end()) {
      lines.push_back(wanted);
      continue;
    }
    *at = wanted;
    lines.erase(std::remove_if(at + 1, lines.end(), names_key), lines.end());
  }
  std::string out;
  for (const std::string& line : lines) out.append(line).append("\n");
  return out;
}

std::string without_settings(const std::string& text, const std::vector<std::string>& keys) {
  std::string out;
  std::istringstream in(clean_text(text));
  for (std::string line; std::getline(in, line);) {
    const size_t from = std::min(line.find_first_not_of(" \t"), line.size());
    if (std::ranges::count(keys, line.substr(from, line.find_first_of("=: \t", from) - from)) == 0) out += line + "\n";
  }
  return out;
}

Status check_properties(const std::string& path, const std::string& text) {
  std::vector<std::string> warnings;
  auto values = config::parse_properties(text);
  auto made = values ? config::make_broker_config(*values, warnings) : Result<config::BrokerConfig>(values.error());
  if (made) return {};
  return Error::complete(ErrorCode::invalid_argument, "local cluster",
                         fmt::format("{}; no node is started ({})", made.error().message(), path));
}

bool is_free(int port) {
  int s = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
  ::setsockopt(s, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(static_cast<uint16_t>(port));
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool bound = ::bind(s, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
  ::close(s);
  return bound;
}

}  // namespace weir::cluster
