#include "tools/weir/log_dir_access.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <optional>

#include <fmt/format.h>

#include "base/text/diag.h"

namespace weir::main {
namespace {

std::string user_text(uid_t id) {
  const passwd* user = ::getpwuid(id);
  return user ? fmt::format("user {} ({})", user->pw_name, id) : fmt::format("user {}", id);
}

std::optional<uid_t> owner_of_path(const std::filesystem::path& path) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 ? std::optional(found.st_uid) : std::nullopt;
}

bool is_refused(const std::filesystem::path& path, int rights) {
  return ::faccessat(AT_FDCWD, path.c_str(), rights, AT_EACCESS) != 0;
}

/// Returns the folder itself or the first thing in it that this user cannot read and write, or an empty path.
std::filesystem::path first_refused(const std::filesystem::path& folder) {
  if (is_refused(folder, R_OK | W_OK | X_OK)) return folder;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(folder, failure); entry != end(entry); entry.increment(failure)) {
    const std::filesystem::path& path = entry->path();
    if (path.filename() == "lost+found" || path.filename() == "sinks" || entry->is_symlink(failure)) continue;
    if (!entry->is_directory(failure)) {
      if (is_refused(path, R_OK | W_OK)) return path;
    } else if (auto inner = first_refused(path); !inner.empty()) {
      return inner;
    }
  }
  return {};
}

std::string read_only_remedy(const std::string& dir, Starter starter) {
  if (starter == Starter::container) return "mount a writable volume there";
  if (starter == Starter::shell) return "mount it for writing, or change log.dirs";
  return fmt::format("unless the disk itself is read-only, add ReadWritePaths={} with `systemctl edit weir`", dir);
}

std::string owner_remedy(const std::string& dir, uid_t owner, Starter starter) {
  const uid_t self = ::geteuid();
  if (owner == self) return fmt::format("run `chmod -R u+rwX {}`", dir);
  if (starter != Starter::container) return fmt::format("run `chown -R {} {}` as root", self, dir);
  const std::string remedy = fmt::format("run `chown -R {}` on the volume's folder", self);
  return owner == 0 ? remedy : fmt::format("{}, or run the container as user {}", remedy, owner);
}

/// Says what keeps this user from the directory, and what to do. The text is empty if nothing does.
std::string obstacle_text(const std::string& dir, Starter starter) {
  std::error_code ignored;
  std::filesystem::path nearest = std::filesystem::absolute(dir, ignored);
  const bool exists = owner_of_path(nearest).has_value();
  while (!owner_of_path(nearest) && nearest.has_relative_path()) nearest = nearest.parent_path();
  const std::filesystem::path refused = exists ? first_refused(nearest) : nearest;
  const std::optional<uid_t> owner = owner_of_path(refused);
  if (!owner || (!exists && !is_refused(refused, W_OK | X_OK))) return "";
  const std::string ownership = *owner == ::geteuid()
                                    ? fmt::format("the mode of {} forbids it", refused.string())
                                    : fmt::format("{} belongs to {}", refused.string(), user_text(*owner));
  if (!exists && is_refused(refused, X_OK)) {
    return ownership + " and is closed to this user; open it, or change log.dirs" +
           (starter == Starter::systemd ? ". The service sees no home directories" : "");
  }
  const std::string remedy = exists ? owner_remedy(dir, *owner, starter)
                             : starter == Starter::container
                                 ? "mount a volume there, or leave KAFKA_LOG_DIRS out"
                                 : fmt::format("run `install -d -m 700 -o {} {}` as root", ::geteuid(), dir);
  struct statvfs system {};
  if (::statvfs(refused.c_str(), &system) != 0 || (system.f_flag & ST_RDONLY) == 0) return ownership + "; " + remedy;
  const std::string read_only = "it is read-only here; " + read_only_remedy(dir, starter);
  if (exists && *owner == ::geteuid()) return read_only;
  return fmt::format("{}. Also, {}; {}", read_only, ownership, remedy);
}

}  // namespace

std::string own_user_text() { return user_text(::geteuid()); }

Error explain_refused_log_dir(const Error& error, const std::string& log_dir, Starter starter) {
  const std::string obstacle = error.code == ErrorCode::permission_denied ? obstacle_text(log_dir, starter) : "";
  if (obstacle.empty()) return error;
  return Error::complete(
      error.code, "log directory",
      fmt::format("{} cannot use the log directory {}: {} ({})", own_user_text(), log_dir, obstacle, error.detail));
}

void note_if_formatted_by_root(const std::string& log_dir) {
  if (::geteuid() != 0) return;
  const uid_t owner = owner_of_path(log_dir).value_or(0);
  const std::string user = owner != 0 ? std::to_string(owner) : ::getpwnam("weir") ? "weir" : "USER";
  fmt::print(stderr, "weir: the new files belong to root. Unless the node runs as root, run `chown -R {} {}`\n", user,
             log_dir);
}

void warn_if_root_uses_foreign_dir(const std::string& log_dir) {
  const uid_t owner = owner_of_path(log_dir).value_or(0);
  if (::geteuid() != 0 || owner == 0) return;
  WEIR_WARN("this node runs as root, but {} belongs to {}. Before that user starts it again, run `chown -R {} {}`",
            log_dir, user_text(owner), owner, log_dir);
}

}  // namespace weir::main
