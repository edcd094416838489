#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/io/file_work.h"
#include "base/io/runtime.h"
#include "replication/quorum/snapshot_file.h"

namespace weir::replication {

/// A part of a snapshot file.
struct SnapshotPiece {
  uint64_t file_bytes = 0;  // of the whole file
  Buffer bytes;
};

/// The snapshots, in a directory of their own in the log directory: that of the metadata log belongs to the LogSet,
/// which may make it anew from its journal. A snapshot has its final name only once it is whole and durable.
class SnapshotStore {
 public:
  /// An empty `log_dir` keeps nothing (a log in memory).
  SnapshotStore(io::Runtime& runtime, std::string log_dir)
      : runtime_(runtime), log_dir_(std::move(log_dir)), dir_(log_dir_ + "/metadata-snapshots") {}

  bool enabled() const { return !log_dir_.empty(); }
  const std::string& dir() const { return dir_; }
  /// Finds the snapshots and removes unfinished files. Blocks. Errors: the disk's.
  Status open();
  /// Sets all snapshots aside (log/strays.h): they may be the last copy of a cluster's metadata. Blocks.
  Status set_aside();
  /// Oldest first.
  const std::vector<LogEnd>& ids() const { return ids_; }
  /// Blocks. Errors: corrupt_message (check_snapshot); the disk's.
  Result<Buffer> load(const LogEnd& id);
  /// Reads the file in the background, and gives `done` the errors of load().
  void check(const LogEnd& id, io::FileWork::Done done);
  /// Leaves the file where it is, but no longer counts it.
  void ignore(const LogEnd& id) { std::erase(ids_, id); }

  /// Writes a snapshot from the pieces that `next` returns; an empty one ends it. One at a time. `done` is called when
  /// the file is durable and counts, or with the disk's error, after which it does not exist.
  void write(LogEnd id, std::function<Buffer()> next, std::function<void(Status)> done);
  bool writing() const { return write_.has_value(); }
  /// Errors: snapshot_not_found, position_out_of_range; the disk's.
  void read(const LogEnd& id, int64_t position, size_t bytes_max, std::function<void(Result<SnapshotPiece>)> done);
  void remove(const LogEnd& id);
  /// Removes the snapshots below `offset`, in the background.
  void remove_below(Offset offset);
  /// Calls `done` once no operation is in flight. A snapshot that is being written is given up (cancelled), as are
  /// later calls.
  void stop(std::function<void()> done);

 private:
  struct Write {
    LogEnd id;
    std::function<Buffer()> next;
    std::function<void(Status)> done;
    FilePos end = 0;
  };

  std::string path(const LogEnd& id) const { return dir_ + "/" + snapshot_file_name(id); }
  std::string temporary() const { return dir_ + "/" + kTemporary; }
  /// A step of the write: `then` is called only if it succeeded.
  void step(io::FileWork::Work work, std::function<void()> then);
  void remove_files(std::vector<std::string> names, io::FileWork::Done done = nullptr);
  void write_piece();
  void publish();
  void end_write(Status status);

  static constexpr const char* kTemporary = "snapshot.tmp";

  io::Runtime& runtime_;
  const std::string log_dir_;
  const std::string dir_;
  std::vector<LogEnd> ids_;
  std::optional<Write> write_;
  io::FileWork work_{runtime_.disk()};
  bool stopping_ = false;
};

}  // namespace weir::replication
