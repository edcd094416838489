#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/background_work.h"
#include "base/io/doomed_file.h"
#include "base/io/file_work.h"
#include "log/disk_scheduler.h"

namespace weir::log {

/// Deletes the directories of removed logs, and frees the blocks of large deleted files, in turns of the scheduler.
class FileRemover {
 public:
  /// While `short_of_space` returns true, files are freed at once.
  FileRemover(io::Runtime& runtime, io::FileWork& files, DiskScheduler& scheduler,
              std::function<bool()> short_of_space);

  /// Deletes a directory without subdirectories, from the next tick on. What it cannot delete within a minute is left
  /// to the next start.
  void remove_directory(std::string dir) { dirs_.push_back(std::move(dir)); }
  /// Call before the work on `dir` that deletes or replaces these files. If one then stays, nothing happens to it.
  void free_gradually(const std::string& dir, std::vector<std::string> names);
  void tick();

 private:
  struct Held {
    std::shared_ptr<io::DoomedFile> file;
    MonoTime since;
  };
  using Files = std::vector<std::shared_ptr<io::DoomedFile>>;
  /// How many more files may be held.
  size_t room() const;
  /// Runs work that holds up to `most` files, and takes those over.
  void hold(const std::string& dir, size_t most, std::function<Status(io::FileSystem&, Files&)> work,
            io::FileWork::Done done);
  void next_directory();
  void remove_files(const std::string& dir, DiskScheduler::Turn turn);
  void next_step();
  void free_step(DiskScheduler::Turn turn);

  io::Runtime& runtime_;
  io::FileWork& files_;
  DiskScheduler& scheduler_;
  std::function<bool()> short_of_space_;
  std::deque<std::string> dirs_;
  /// Directories that stayed, and until when they are tried. NFS and FUSE keep a name for an open deleted file.
  std::vector<std::pair<std::string, MonoTime>> leftovers_;
  bool removing_ = false;
  std::deque<Held> held_;
  size_t promised_ = 0;  // room for the files that are being opened
  bool freeing_ = false;
  io::Timer retry_;
  io::BackgroundWork work_;
};

}  // namespace weir::log
