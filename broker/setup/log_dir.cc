#include "broker/setup/log_dir.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include <fmt/format.h>

#include "base/text/split.h"
#include "base/text/url_text.h"
#include "replication/metadata/weir_version.h"

namespace weir::broker {
namespace {

std::string path_of(const std::string& dir, const char* file) { return dir + "/" + file; }

std::optional<int64_t> to_number(std::string_view s) {
  int64_t v = 0;
  auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), v);
  if (s.empty() || error != std::errc() || end != s.data() + s.size()) return std::nullopt;
  return v;
}

Error bad(std::string detail) { return {ErrorCode::invalid_argument, "config", std::move(detail)}; }

}  // namespace

Result<MetaProperties> read_meta_properties(io::Disk& disk, const std::string& dir) {
  std::string path = path_of(dir, "meta.properties");
  TRY_ASSIGN(bool there, disk.exists(path));
  if (!there) return Error(ErrorCode::not_found, "log directory", path);
  TRY_ASSIGN(auto bytes, disk.read_file(path));
  TRY_ASSIGN(config::Values values, config::parse_properties(as_string(bytes)));
  MetaProperties meta;
  meta.cluster_id = values["cluster.id"];
  auto id = to_number(values["node.id"]);
  auto directory = Uuid::parse(values["directory.id"]);
  const auto level = to_number(values.try_emplace(kWeirVersionFeature, "0").first->second);
  meta.level = static_cast<WeirVersion>(std::clamp<int64_t>(level.value_or(0), 0, INT16_MAX));
  TRY(replication::check_level(dir, meta.level));
  const bool is_known_format = values["version"] == "1" || values["version"] == "01";
  if (!is_known_format || !level || meta.cluster_id.empty() || !id) {
    return Error(ErrorCode::malformed, "log directory",
                 fmt::format("{} is not a meta.properties file of version 1", path));
  }
  meta.node_id = static_cast<BrokerId>(*id);
  if (directory) meta.directory_id = *directory;
  return meta;
}

Status write_meta_properties(io::Disk& disk, const std::string& dir, const MetaProperties& meta) {
  std::string text = fmt::format("#\nversion={}\ncluster.id={}\nnode.id={}\ndirectory.id={}\n",
                                 meta.level > 0 ? "01" : "1", meta.cluster_id, meta.node_id,
                                 meta.directory_id.to_string());
  if (meta.level > 0)
    text += fmt::format(
        "# A release that does not know this level must not open the directory; see docs/operate/upgrade.md.\n{}={}\n",
        kWeirVersionFeature, meta.level);
  return disk.write_file_atomic(path_of(dir, "meta.properties"), as_bytes(text));
}

Status format_log_dir(io::Disk& disk, const std::string& dir, const MetaProperties& meta, const InitialVoters& voters) {
  TRY(disk.make_dirs(dir));
  auto old = read_meta_properties(disk, dir);
  if (old) {
    return Error(ErrorCode::already_exists, "format",
                 fmt::format("{} is formatted already, for node {} of cluster {}; use another directory or remove it",
                             dir, old->node_id, old->cluster_id));
  }
  if (old.code() != ErrorCode::not_found) return old.error();
  if (voters) {
    std::string lines;
    for (const auto& v : *voters)
      lines += fmt::format("{}@{}:{}\n", v.id, v.endpoint.to_string(), v.directory_id.to_string());
    TRY(disk.write_file_atomic(path_of(dir, "weir.voters"), as_bytes(lines)));
  }
  return write_meta_properties(disk, dir, meta);
}

Result<InitialVoters> read_voters(io::Disk& disk, const std::string& dir) {
  std::vector<replication::Voter> voters;
  TRY_ASSIGN(bool there, disk.exists(path_of(dir, "weir.voters")));
  if (!there) return InitialVoters();
  TRY_ASSIGN(auto bytes, disk.read_file(path_of(dir, "weir.voters")));
  for (const std::string& line : split_list(as_string(bytes), '\n')) {
    TRY_ASSIGN(voters.emplace_back(), parse_voter(line));
  }
  return InitialVoters(std::move(voters));
}

std::string admission_file(const std::string& dir) { return path_of(dir, "weir.admit-voter"); }

bool is_local_cluster(io::Disk& disk, const config::BrokerConfig& config) {
  const auto is_beside = [&](const std::string& name) {
    const auto exists = disk.exists(std::filesystem::path(log_dir_of(config)).parent_path() / name);
    return exists && *exists;
  };
  return !log_dir_of(config).empty() && is_beside("cluster.id") &&
         is_beside(fmt::format("node-{}.properties", config.node_id));
}

Result<replication::Voter> parse_voter(std::string_view text) {
  replication::Voter voter;
  size_t at = text.find('@');
  auto id = at == std::string_view::npos ? std::nullopt : to_number(text.substr(0, at));
  if (!id || *id < 0) return bad(fmt::format("voter '{}' is not ID@HOST:PORT", text));
  voter.id = static_cast<BrokerId>(*id);
  std::string_view rest = text.substr(at + 1);
  size_t colon = rest.rfind(':');
  if (colon != std::string_view::npos && rest.size() - colon - 1 == 22) {
    TRY_ASSIGN(voter.directory_id, Uuid::parse(rest.substr(colon + 1)));
    rest = rest.substr(0, colon);
  }
  TRY_ASSIGN(voter.endpoint, io::Endpoint::parse(rest));
  return voter;
}

Result<ListenerSpec> parse_listener(std::string_view text) {
  const auto [name, address] = split_scheme(text);
  if (name.empty()) return bad(fmt::format("listener '{}' is not NAME://HOST:PORT", text));
  TRY_ASSIGN(auto endpoint, io::Endpoint::parse(address));
  return ListenerSpec{std::string(name), endpoint};
}

}  // namespace weir::broker
