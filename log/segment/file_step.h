#pragma once
#include <functional>
#include <string>

#include "base/io/file_work.h"

namespace weir::log {

/// Blocking calls on files, and what follows from them in memory. A start takes a step at once, and a running node
/// leaves it to a file thread, so that both use the same code.
struct FileStep {
  io::FileWork::Work work{};     // none: there is nothing to do
  std::function<void()> then{};  // on the event loop, if the work has succeeded; may be null

  explicit operator bool() const { return work != nullptr; }
  /// Blocks.
  Status take(io::FileSystem& fs) const;
  /// `done` follows `then`, or gets the error; it may be null. Precondition: there is something to do.
  void begin(io::FileWork& threads, const std::string& dir, io::FileWork::Done done = nullptr) &&;
};

/// One step for two, of which either may be empty.
FileStep both(FileStep first, FileStep second);

/// Syncs a file by its name. Errors: those of opening it; io_error if the sync fails, whatever the reason, because it
/// is unknown what that has lost.
Status sync_file(io::FileSystem& fs, const std::string& path);

}  // namespace weir::log
