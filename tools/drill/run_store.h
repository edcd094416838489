#pragma once
#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "tools/drill/report.h"

namespace weir::drill {

class KeptRun;

/// The drills of a local cluster, as files in its directory (README.md). Any process may read them at any time.
class RunStore {
 public:
  static constexpr size_t kRunsMax = 50;

  explicit RunStore(std::string cluster_dir) : cluster_dir_(std::move(cluster_dir)) {}

  /// Takes the cluster for a new run. Errors: already_exists while another one runs, io_error.
  Result<KeptRun> claim() const;
  /// Asks a run to end early. Errors: not_found, policy_violation if it is over.
  Status ask_to_stop(int64_t id) const;

  /// Newest first.
  std::vector<int64_t> ids() const;
  /// The same; files that cannot be read are left out.
  std::vector<Report> all() const;
  /// A run whose process is gone without a last word comes back as `died`. Errors: not_found, io_error.
  Result<Report> load(int64_t id) const;
  /// Where a drill without a terminal writes its errors.
  std::filesystem::path log() const { return folder() / "drill.log"; }

 private:
  friend KeptRun;
  std::filesystem::path folder() const { return std::filesystem::path(cluster_dir_) / "drills"; }
  std::filesystem::path file(int64_t id, std::string_view suffix) const;
  Result<Report> read(int64_t id) const;
  bool is_alive(int64_t id) const;
  void mark_died(Report& report) const;

  std::string cluster_dir_;
};

/// The one run that a cluster has at a time. It counts as running while this object exists, here or in a process that
/// was forked since.
class KeptRun {
 public:
  int64_t id() const { return id_; }
  const RunStore& store() const { return store_; }
  /// Replaces the run's report in one step, and removes the runs beyond kRunsMax. Errors: io_error.
  Status save(const Report& report) const;
  /// True once for each ask_to_stop().
  bool asked_to_stop() const;

 private:
  friend RunStore;
  struct Close {
    void operator()(std::FILE* file) const { (void)std::fclose(file); }
  };
  using Lock = std::unique_ptr<std::FILE, Close>;
  KeptRun(RunStore store, int64_t id, Lock lock) : store_(std::move(store)), id_(id), lock_(std::move(lock)) {}

  RunStore store_;
  int64_t id_;
  Lock lock_;
};

/// "node 2 is paused; `weir cluster resume 2 …` brings it back"; empty if the node serves.
std::string why_node_is_away(const std::string& cluster_dir, int node);
/// A run's id as users type it; nothing for any other text.
std::optional<int64_t> parse_run_id(std::string_view text);
/// A report that `weir drill run --report` has written. Errors: not_found, invalid_argument.
Result<Report> read_report(const std::string& path);

}  // namespace weir::drill
