#include "tools/drill/run_store.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <fstream>

#include <fmt/format.h>

#include "base/text/saved_text.h"
#include "base/text/shell_word.h"
#include "tools/admin/client/client.h"
#include "tools/admin/manage/errors.h"
#include "tools/cluster/local_cluster.h"

namespace weir::drill {
namespace {

namespace fs = std::filesystem;

constexpr size_t kReportBytesMax = 64 << 20;
/// The byte of the lock file that stands for the cluster. Byte N stands for run N.
constexpr int64_t kClusterByte = 0;

using ByteLock = struct flock;
ByteLock lock_on(int64_t byte) {
  return {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1, .l_pid = 0};
}

/// Locks of the open file, unlike those of the process, survive fork().
bool take_byte(std::FILE* file, int64_t byte) {
  ByteLock wanted = lock_on(byte);
  return ::fcntl(::fileno(file), F_OFD_SETLK, &wanted) == 0;
}

Error cannot_write(const fs::path& path) {
  return manage::failed(fmt::format("{} cannot be written: {}", path.string(), std::generic_category().message(errno)),
                        ErrorCode::io_error);
}

}  // namespace

std::string why_node_is_away(const std::string& cluster_dir, int node) {
  using cluster::NodeState;
  const NodeState state = cluster::LocalCluster(cluster_dir).state(node);
  if (state == NodeState::running) return "";
  if (state == NodeState::starting) return fmt::format("node {} is starting", node);
  return fmt::format("node {} is {}; `weir cluster {} {} --dir {}` brings it back", node, cluster::name_of(state),
                     state == NodeState::paused ? "resume" : "start", node, shell_word(cluster_dir));
}

std::optional<int64_t> parse_run_id(std::string_view text) {
  int32_t id = 0;
  const auto [rest, code] = std::from_chars(text.data(), text.data() + text.size(), id);
  if (code != std::errc() || rest != text.data() + text.size() || id <= 0) return std::nullopt;
  return id;
}

Result<Report> read_report(const std::string& path) {
  const auto json = read_saved_bytes(path, kReportBytesMax);
  if (!json) return manage::failed(json.error().detail, json.code());
  auto report = Report::parse(*json);
  if (!report) return manage::usage(fmt::format("{} is not the report of a drill: {}", path, report.error().detail));
  return report;
}

fs::path RunStore::file(int64_t id, std::string_view suffix) const {
  return folder() / fmt::format("{}{}", id, suffix);
}

std::vector<int64_t> RunStore::ids() const {
  std::vector<int64_t> out;
  std::error_code code;
  for (fs::directory_iterator it(folder(), code), end; !code && it != end; it.increment(code)) {
    const auto id = parse_run_id(it->path().stem().string());
    if (id && it->path() == file(*id, ".json")) out.push_back(*id);
  }
  std::ranges::sort(out, std::greater());
  return out;
}

Result<KeptRun> RunStore::claim() const {
  std::error_code ignored;
  fs::create_directory(folder(), ignored);
  KeptRun::Lock lock(std::fopen((folder() / "lock").c_str(), "ae"));
  if (!lock) return cannot_write(folder() / "lock");
  // A run saves its last report a moment before it lets go, and its first one a moment after it takes hold.
  for (client::Patience patience(300, 50); !take_byte(lock.get(), kClusterByte);) {
    if (errno != EAGAIN && errno != EACCES) return cannot_write(folder() / "lock");
    if (patience.pause()) continue;
    return manage::failed(fmt::format("another drill is running on this cluster; wait for it, or end it with "
                                      "`weir drill stop --dir {}`",
                                      shell_word(cluster_dir_)),
                          ErrorCode::already_exists);
  }
  const std::vector<int64_t> known = ids();
  const int64_t id = known.empty() ? 1 : known.front() + 1;
  if (!take_byte(lock.get(), id)) return cannot_write(folder() / "lock");
  fs::remove(file(id, ".stop"), ignored);
  return KeptRun(*this, id, std::move(lock));
}

bool RunStore::is_alive(int64_t id) const {
  const KeptRun::Lock lock(std::fopen((folder() / "lock").c_str(), "re"));
  ByteLock found = lock_on(id);
  return lock && ::fcntl(::fileno(lock.get()), F_OFD_GETLK, &found) == 0 && found.l_type != F_UNLCK;
}

Result<Report> RunStore::read(int64_t id) const {
  auto report = read_report(file(id, ".json").string());
  if (report) report->id = id;
  if (report) return report;
  if (std::error_code ignored; fs::exists(file(id, ".json"), ignored))
    return manage::failed(report.error().detail, ErrorCode::io_error);
  return manage::failed(fmt::format("there is no drill {}; `weir drill runs --dir {}` lists those that are kept", id,
                                    shell_word(cluster_dir_)),
                        ErrorCode::not_found);
}

Result<Report> RunStore::load(int64_t id) const {
  auto report = read(id);
  if (!report || report->state != Report::State::running || is_alive(id)) return report;
  report = read(id);  // it may have finished between the two looks
  if (report && report->state == Report::State::running) mark_died(*report);
  return report;
}

void RunStore::mark_died(Report& report) const {
  report.state = Report::State::died;
  report.phase.clear();
  report.problems.emplace_back("the drill's process ended before it had checked the records");
  const std::vector<int64_t> known = ids();
  if (report.rounds.empty() || report.rounds.back().end_ms || known.empty() || known.front() != report.id) return;
  for (const BrokerId node : report.rounds.back().victims) {
    if (std::string why = why_node_is_away(cluster_dir_, node); !why.empty()) report.problems.push_back(std::move(why));
  }
}

std::vector<Report> RunStore::all() const {
  std::vector<Report> out;
  for (const int64_t id : ids()) {
    if (auto report = load(id)) out.push_back(std::move(*report));
  }
  return out;
}

Status RunStore::ask_to_stop(int64_t id) const {
  TRY_ASSIGN(const Report report, load(id));
  if (report.state != Report::State::running)
    return manage::failed(fmt::format("drill {} is already over", id), ErrorCode::policy_violation);
  if (!std::ofstream(file(id, ".stop"))) return cannot_write(file(id, ".stop"));
  return {};
}

Status KeptRun::save(const Report& report) const {
  const fs::path draft = store_.folder() / "draft";
  std::error_code code;
  if (!(std::ofstream(draft) << report.json() << '\n' << std::flush)) return cannot_write(draft);
  if (std::rename(draft.c_str(), store_.file(id_, ".json").c_str()) != 0)
    return cannot_write(store_.file(id_, ".json"));
  const std::vector<int64_t> known = store_.ids();
  for (size_t i = RunStore::kRunsMax; i < known.size(); ++i) {
    for (const char* suffix : {".json", ".stop"}) fs::remove(store_.file(known[i], suffix), code);
  }
  return {};
}

bool KeptRun::asked_to_stop() const {
  std::error_code ignored;
  return fs::remove(store_.file(id_, ".stop"), ignored);
}

}  // namespace weir::drill
