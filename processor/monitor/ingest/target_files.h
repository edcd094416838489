#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "processor/monitor/ingest/scrape_target.h"

namespace weir::processor {

struct TargetList {
  std::vector<ScrapeTarget> targets;  // also dropped ones
  std::vector<std::string> warnings;
  std::vector<std::string> refusals{};  // the warnings about files that cannot be read
  alert::RuleDefaults rules{};
};

/// A prometheus.yml and the files that it names. A file that has become unreadable keeps its last meaning, with a
/// warning. Blocks while it reads.
class TargetFiles {
 public:
  static constexpr size_t kTargetsMax = 20'000, kFileBytesMax = 4 << 20;

  /// Errors: those of read_scrape_config(), and not_found.
  static Result<std::shared_ptr<TargetFiles>> open(const std::string& path);
  /// The targets: the first time, and when a file has changed, appeared or gone.
  std::optional<TargetList> changed();
  /// The next call of changed() reads all files.
  void mark_changed() { stamp_.clear(); }

 private:
  explicit TargetFiles(std::string path) : path_(std::move(path)) {}
  Status read_config(bool at_start);
  /// Stands for the names, sizes and times of all files.
  std::string stamp() const;
  TargetList list();

  const std::string path_;
  ScrapeConfig config_;
  std::map<std::string, std::vector<TargetGroup>> groups_;  // by file
  std::string stamp_;
};

}  // namespace weir::processor
