#include "tools/weir/container_mounts.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "base/text/diag.h"

namespace weir::main {
namespace {

bool lies_within(const std::string& path, const std::string& folder) {
  return folder == "/" || path == folder || path.starts_with(folder + "/");
}

bool is_memory(const Mount& mount) { return mount.type == "tmpfs" || mount.type == "ramfs"; }

/// Names the kind of storage if it surely ends with the container, and is empty otherwise.
std::string_view fleeting_kind(const Mount& mount) {
  if (mount.path == "/") return "the container's own files";
  if (is_memory(mount)) return "memory (tmpfs)";
  if (mount.origin.find("/kubernetes.io~empty-dir/") != std::string::npos) return "an emptyDir";
  // Docker, podman and containerd name an anonymous volume with a random id.
  return RE2::PartialMatch(mount.origin, "/[0-9a-f]{64}(/_data)?$") ? "an anonymous volume" : "";
}

/// Whether this image, or that of another broker, keeps its records at or below this path.
bool is_usual_data_path(const std::string& path) {
  return RE2::FullMatch(path,
                        "/var/lib(/(kafka|redpanda|weir)(/data)?)?|/bitnami(/kafka(/data)?)?|/kafka|"
                        "/tmp/(kraft-combined|kafka)-logs");
}

bool has_other_purpose(const std::string& path) {
  return RE2::FullMatch(path,
                        "/|/tmp|/(dev|etc|home|proc|run|sys|usr|var/log|var/tmp|mnt/shared|mnt/sinks|"
                        "var/lib/kafka(/data)?/sinks)(/.*)?");
}

/// Whether the mount that holds the log may be the anonymous volume of an engine that names its volumes in another way.
bool may_be_image_volume(const Mount& holder, const Mount& meant) {
  const bool is_chosen = holder.origin == "/" || holder.origin.ends_with("/_data") ||
                         (meant.origin != "/" && lies_within(holder.origin, meant.origin));
  return holder.path == "/var/lib/kafka/data" && !is_chosen;
}

bool awaits_data(const std::filesystem::path& folder) {
  std::error_code failure;
  if (::access(folder.c_str(), W_OK) != 0) return false;
  if (std::filesystem::exists(folder / "meta.properties", failure)) return true;
  std::filesystem::directory_iterator entry(folder, failure);
  if (entry != end(entry) && entry->path().filename() == "lost+found") entry.increment(failure);
  return !failure && entry == end(entry);
}

const Mount* holder_of(const std::vector<Mount>& mounts, const std::string& log_dir) {
  const Mount* holder = nullptr;
  for (const Mount& mount : mounts)
    if (lies_within(log_dir, mount.path) && (!holder || mount.path.size() >= holder->path.size())) holder = &mount;
  return holder;
}

/// Whether the mount outlives the container, and has nothing to do with the log directory.
bool lasts_beside(const Mount& mount, const Mount& holder, const std::string& log_dir) {
  return !lies_within(mount.path, log_dir) && mount.path != holder.path && fleeting_kind(mount).empty();
}

std::string lost_with_container(const std::string& log_dir, const Mount& holder, const Mount& meant) {
  return fmt::format(
      "the records will be lost with this container: {0} is in {1}, not in the mount at {2}. Mount that volume at {0} "
      "instead",
      log_dir, fleeting_kind(holder), meant.path);
}

std::vector<Mount> own_mounts() {
  std::ostringstream text;
  text << std::ifstream("/proc/self/mountinfo").rdbuf();
  std::vector<Mount> mounts = parse_mounts(text.str());
  for (Mount& mount : mounts) mount.awaits_data = !has_other_purpose(mount.path) && awaits_data(mount.path);
  return mounts;
}

}  // namespace

std::vector<Mount> parse_mounts(std::string_view mountinfo) {
  const RE2 line(R"((?m)^\d+ \d+ \S+ (\S+) (\S+) .*? - (\S+) )");  // proc_pid_mountinfo(5)
  re2::StringPiece rest(mountinfo.data(), mountinfo.size());
  std::vector<Mount> mounts;
  for (Mount mount; RE2::FindAndConsume(&rest, line, &mount.origin, &mount.path, &mount.type);) {
    RE2::GlobalReplace(&mount.path, R"(\\040)", " ");
    mounts.push_back(mount);
  }
  return mounts;
}

std::string lost_records_warning(const std::vector<Mount>& mounts, const std::string& log_dir) {
  const Mount* holder = holder_of(mounts, log_dir);
  if (!holder) return "";
  const std::string_view kind = fleeting_kind(*holder);
  for (const Mount& meant : mounts) {
    if (!lasts_beside(meant, *holder, log_dir)) continue;
    const bool is_usual = is_usual_data_path(meant.path);
    if (!kind.empty() && (is_usual || meant.awaits_data)) return lost_with_container(log_dir, *holder, meant);
    if (is_usual && may_be_image_volume(*holder, meant)) {
      return fmt::format(
          "the records are not in the mount at {0}, but in the volume at {1}. Unless you have mounted that one too, "
          "they will be lost with this container; move your mount to {1}",
          meant.path, holder->path);
    }
  }
  if (holder->path == "/" || !is_memory(*holder)) return "";
  return fmt::format(
      "the records will be lost when this container stops: {} is in {}. To keep them, mount a volume there", log_dir,
      kind);
}

Status check_mounts(const std::vector<Mount>& mounts, const std::string& log_dir) {
  const Mount* holder = holder_of(mounts, log_dir);
  if (!holder || fleeting_kind(*holder).empty()) return {};
  for (const Mount& meant : mounts) {
    if (lasts_beside(meant, *holder, log_dir) && is_usual_data_path(meant.path))
      return Error(
          ErrorCode::invalid_config, "log directory",
          lost_with_container(log_dir, *holder, meant) + ", or remove the mount to run without lasting records");
  }
  return {};
}

Status check_mount_of_new_log(const std::string& log_dir) {
  std::error_code ignored;
  return check_mounts(own_mounts(), std::filesystem::weakly_canonical(log_dir, ignored));
}

void warn_if_lost_with_container(const std::string& log_dir) {
  std::error_code ignored;
  const std::string warning = lost_records_warning(own_mounts(), std::filesystem::canonical(log_dir, ignored));
  if (!warning.empty()) WEIR_WARN("{}", warning);
}

}  // namespace weir::main
