#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "base/io/doomed_file.h"
#include "log/disk_scheduler.h"

namespace weir::log {

/// Deletes the directories of removed logs, and frees the blocks of large deleted files, in turns of the scheduler.
class FileRemover {
 public:
  /// While `short_of_space` returns true, files are freed at once.
  FileRemover(io::Runtime& runtime, DiskScheduler& scheduler, std::function<bool()> short_of_space);

  /// Deletes a directory without subdirectories, from the next tick on. What it cannot delete within a minute is left
  /// to the next start.
  void remove_directory(std::string dir) { dirs_.push_back(std::move(dir)); }
  /// Call just before the file is deleted or replaced. If it then stays, nothing happens to it.
  void free_gradually(const std::string& path);
  void tick();

 private:
  struct Held {
    std::shared_ptr<io::DoomedFile> file;
    MonoTime since;
  };
  struct Removal : io::Completion {
    FileRemover* remover = nullptr;
    std::string dir;
    DiskScheduler::Turn turn;
    bool all = true;  // It is false if some of the directory's files remain.
  };
  void next_directory();
  void remove_files(DiskScheduler::Turn turn);
  void files_removed(int32_t result);
  void next_step();
  void free_step(DiskScheduler::Turn turn);

  io::Runtime& runtime_;
  DiskScheduler& scheduler_;
  std::function<bool()> short_of_space_;
  std::deque<std::string> dirs_;
  /// Directories that stayed, and until when they are tried. NFS and FUSE keep a name for an open deleted file.
  std::vector<std::pair<std::string, MonoTime>> leftovers_;
  std::unique_ptr<Removal> removal_;
  std::deque<Held> held_;
  bool freeing_ = false;
  io::Timer retry_;
  io::BackgroundWork work_;
};

}  // namespace weir::log
