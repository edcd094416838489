#include "processor/host/table/tried_scripts.h"

#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "base/util/version.h"
#include "processor/host/table/exempt_jobs.h"

namespace weir::processor::host {

/// The file's first line names the program, and each further one is a digest. Losing it only costs time.
void TriedScripts::load() {
  std::error_code unknown;
  program_ = fmt::format("weir {}, {} bytes", kVersion, std::filesystem::file_size(trial_.command.front(), unknown));
  std::ifstream file(trial_.passed_file);
  std::string line;
  if (!std::getline(file, line) || line != program_) return;
  while (passed_.size() < kScriptsMax && std::getline(file, line)) passed_.insert(line);
}

void TriedScripts::remember(const std::string& digest) {
  if (passed_.size() >= kScriptsMax) passed_.clear();
  std::ofstream file(trial_.passed_file, passed_.empty() ? std::ios::trunc : std::ios::app);
  if (passed_.empty()) file << program_ << '\n';
  file << digest << '\n';
  passed_.insert(digest);
}

Status TriedScripts::run(const std::string& stored, const std::atomic<bool>& stopped) {
  if (trial_.command.empty()) return {};
  if (program_.empty()) load();
  const std::string digest = script_digest(stored);
  if (passed_.contains(digest)) return {};
  // A script is not blamed for what others have left in the process.
  if (!child_ || !trial_.run_in(child_, stored)) {
    if (stopped) return ErrorCode::cancelled;
    TRY(trial_.run_in(child_, stored));
  }
  if (child_) remember(digest);
  return {};
}

}  // namespace weir::processor::host
