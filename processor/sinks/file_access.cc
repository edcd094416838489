#include "processor/sinks/file_access.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/objects/store.h"
#include "base/text/secret_policy.h"
#include "processor/sinks/path_walk.h"

namespace weir::processor {
namespace {

namespace fs = std::filesystem;

/// Absolute, and without links in the part that exists. Empty if that cannot be found out.
fs::path real_path(const fs::path& path) {
  std::error_code ignored;
  const fs::path real = fs::weakly_canonical(fs::absolute(path, ignored), ignored);
  return real.has_filename() ? real : real.parent_path();
}

bool is_within(const fs::path& path, const fs::path& folder) {
  return !folder.empty() && std::mismatch(folder.begin(), folder.end(), path.begin(), path.end()).first == folder.end();
}

/// Recognizes log directories by their contents, because other nodes on this machine have some, too.
/// A folder `sinks` that the operator has made at the top does not count: a container has only that one volume.
bool is_in_log_directory(fs::path folder) {
  std::error_code ignored;
  bool in_sinks = false;
  while (in_sinks || !fs::is_regular_file(folder / "meta.properties", ignored)) {
    if (!folder.has_relative_path()) return false;
    in_sinks = folder.filename() == "sinks" && fs::is_directory(folder, ignored);
    folder = folder.parent_path();
  }
  return true;
}

bool is_in_any(const fs::path& path, const std::vector<std::string>& places) {
  return std::ranges::any_of(places, [&](const std::string& place) {
    return !place.empty() && !place.starts_with("s3://") && is_within(path, real_path(place));
  });
}

Error outside_allowed(const std::string& path, const std::vector<std::string>& dirs) {
  if (dirs.empty())
    return {ErrorCode::invalid_config, "file",
            fmt::format("'path' = '{}' is closed: other machines can reach this node, so its jobs get no files until "
                        "weir.sinks.dirs names their folders or s3:// prefixes. Set it on each node, and restart; "
                        "weir.sinks.dirs=/,s3:// allows all",
                        path)};
  return {ErrorCode::invalid_config, "file",
          fmt::format("'path' = '{}' is outside the folders that weir.sinks.dirs allows; choose one below {}", path,
                      fmt::join(dirs, " or "))};
}

/// Why a path is not read unless the operator has named a folder that holds it; otherwise null.
const char* why_not_public(const fs::path& path) {
  for (const char* folder : {"/etc", "/proc", "/sys", "/dev", "/run"})
    if (is_within(path, folder)) return "it is in a folder of the system";
  for (const fs::path& part : path) {
    const bool is_partition = part.native().find('=') != std::string::npos;  // its column may begin with a dot
    if (part.native().starts_with('.') && !is_partition) return "it is hidden, or in a hidden folder";
  }
  static const RE2 kEnding(R"((?i)\.(properties|conf|ya?ml|env|pem|key|p12|jks|keytab)(\.bak|\.old|\.orig|~)?$)",
                           RE2::Latin1);
  return RE2::PartialMatch(path.filename().native(), kEnding) ? "such files hold settings or keys" : nullptr;
}

Error not_for_data(const std::string& path) {
  return {ErrorCode::invalid_config, "file",
          fmt::format("'path' = '{}' is in a folder for settings or secrets; choose a folder for data", path)};
}

Error in_store(const std::string& path) {
  return {ErrorCode::invalid_config, "file",
          fmt::format("'path' = '{}' overlaps the store of weir.remote.storage; choose a folder beside it", path)};
}

std::string as_folder(const std::string& url) { return url.ends_with('/') ? url : url + "/"; }

}  // namespace

FileAccess FileAccess::of_command() {
  const char* folder = std::getenv("WEIR_SECRETS_DIR");
  return {.secrets_dir = folder ? folder : "", .on_node = false, .private_files = &PrivateFiles::of_process()};
}

Result<std::string> FileAccess::secret_path(const std::string& option, const std::string& file) const {
  if (any_secret) return file;
  const fs::path path(file), name = path.filename();
  const bool named = !name.empty() && name != "." && name != "..";
  if (named && !secrets_dir.empty() &&
      (path == name || (path.is_absolute() && real_path(path.parent_path()) == real_path(secrets_dir)))) {
    const std::string found = secrets_dir / name;
    // A table may trust the node's authority, which is no secret.
    const bool is_secret = option.contains("password") || option.contains("token") || option.contains("key");
    const std::string why = is_secret ? SecretPolicy::of_process().refuse_file(found) : "";
    if (why.empty()) return found;
    return Error(ErrorCode::invalid_config, "job", fmt::format("'{}' = '{}': {}", option, file, why));
  }
  const char* set_variable = on_node ? "set the variable WEIR_SECRETS_DIR, restart, and " : "";
  return Error(ErrorCode::invalid_config, "job",
               fmt::format("'{0}' has to name a file in the secrets folder: {3}, {1}move the file into the "
                           "folder that WEIR_SECRETS_DIR names, then write '{0}' = '{2}'",
                           option, secrets_dir.empty() ? set_variable : "", named ? name.string() : "NAME",
                           on_node ? "on every node" : "where `weir sql` runs the SELECT"));
}

Result<std::string> FileAccess::sink_folder(const std::string& path) const {
  std::error_code missing;
  fs::path folder = fs::canonical(path, missing);
  if (missing) folder = real_path(path);
  if (is_confined() && !is_in_any(folder, sink_dirs)) return outside_allowed(path, sink_dirs);
  if (is_in_any(folder, {store})) return in_store(path);
  if (is_in_any(folder, {secrets_dir})) return not_for_data(path);
  if (is_in_log_directory(folder))
    return Error(ErrorCode::invalid_config, "file",
                 fmt::format("'path' = '{}' is in a log directory; choose a folder outside it", path));
  if (missing) return Error(ErrorCode::connection_failed, "file", path + ": " + missing.message());
  return folder.string();
}

Result<std::string> FileAccess::part_folder(const std::string& path) const {
  if (is_in_any(real_path(path), {"/etc"})) return not_for_data(path);
  return sink_folder(path);
}

Status FileAccess::check_written(const std::string& path) const {
  const auto present = FileIdentity::at(path);
  if ((present && closed_files().contains(*present)) ||
      (private_files != nullptr && private_files->matches_pattern(real_path(path))))
    return Error(ErrorCode::invalid_config, "file",
                 path +
                     " cannot be written: the node uses that file for its settings, secrets or log; choose another "
                     "'path'");
  return {};
}

FileAccess::Closed FileAccess::closed_files() const {
  Closed out = private_files != nullptr ? private_files->identities() : Closed();
  // A secret may be a link to a file elsewhere, or have a second name there.
  std::error_code failed;
  for (fs::directory_iterator entry(secrets_dir, failed), end; !failed && entry != end; entry.increment(failed))
    if (const auto secret = FileIdentity::at(entry->path())) out.insert(*secret);
  return out;
}

Status FileAccess::open_source(const std::string& path, const Closed& closed, OpenFile& out) const {
  const auto refused = [&](const std::string& why) {
    return Error(ErrorCode::invalid_config, "file", path + " cannot be read: " + why);
  };
  const char* is_closed = "a node's logs, settings and secrets are closed to SQL; keep data in a folder of its own";
  const char* or_allow = on_node ? ", or name its folder in weir.sinks.dirs" : "";
  const bool only_public = on_node && !is_confined();
  const PathWalk walk(path, only_public);
  // This comes first, so that no error tells what such a folder holds.
  if (!walk.closed_folder().empty())
    return refused(
        fmt::format("not every user of the machine may enter {}; move the data{}", walk.closed_folder(), or_allow));
  if (is_confined() && !is_in_any(walk.real(), sink_dirs)) return outside_allowed(path, sink_dirs);
  if (is_in_any(walk.real(), {store})) return in_store(path);
  if (is_in_log_directory(walk.real()) || is_in_any(walk.real(), {secrets_dir})) return refused(is_closed);
  if (const char* why = sink_dirs.empty() ? why_not_public(walk.real()) : nullptr)
    return refused(fmt::format("{}; move the data{}", why, or_allow));
  if (walk.failure() != 0 && path.find('*') != std::string::npos)
    return refused("'path' takes no wildcards; name the folder, and choose its files with 'source.path.regex-pattern'");
  if (walk.failure() != 0)
    return refused(std::generic_category().message(walk.failure()) +
                   (on_node ? "; it has to be on each node that may run the script, or in S3"
                            : "; `weir sql` runs a SELECT on this machine"));
  if (!walk.is_folder() && !walk.is_regular_file()) return refused("it is not a regular file; save the data in one");
  const auto identity = FileIdentity::at(walk.handle());
  if (!identity) return refused("/proc/self/fd is not available; mount /proc");
  if (walk.is_regular_file() && closed.contains(*identity)) return refused(is_closed);
  if (only_public && !walk.everybody_reads())
    return refused(fmt::format("its mode or ACL does not let everybody read it; run `chmod a+rX` on it{}", or_allow));
  if (!out.reset(::open(walk.handle().c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)))
    return refused(std::generic_category().message(errno));
  return {};
}

Status FileAccess::check_s3(const std::string& url) const {
  const std::string folder = as_folder(url);
  if (store.starts_with("s3://") && (folder.starts_with(as_folder(store)) || as_folder(store).starts_with(folder)))
    return in_store(url);
  const bool allowed = folder.find("/../") == std::string::npos &&
                       std::ranges::any_of(sink_dirs,
                                           [&](const std::string& dir) { return folder.starts_with(as_folder(dir)); });
  if (allowed || !is_confined()) return {};
  Error refused = outside_allowed(url, sink_dirs);
  if (!sink_dirs.empty()) refused.detail += ", or add it to that setting";
  return refused;
}

objects::Confinement FileAccess::confinement() const {
  // The closed files are those at the time of the first read.
  auto open_to_read = [access = *this, closed = std::optional<Closed>()](const std::string& path,
                                                                         OpenFile& out) mutable {
    if (!closed) closed = access.closed_files();
    return access.open_source(path, *closed, out);
  };
  return {.real_folder = [access = *this](const std::string& path) { return access.part_folder(path); },
          .check_written = [access = *this](const std::string& path) { return access.check_written(path); },
          .open_to_read = open_to_read};
}

}  // namespace weir::processor
