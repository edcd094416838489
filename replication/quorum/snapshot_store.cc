#include "replication/quorum/snapshot_store.h"

#include <algorithm>

#include "base/util/check.h"
#include "log/strays.h"

namespace weir::replication {

namespace {
constexpr auto by_offset = [](const LogEnd& a, const LogEnd& b) { return a.offset < b.offset; };

Result<SnapshotPiece> read_piece(io::FileSystem& fs, io::FileId file, int64_t position, size_t bytes_max) {
  TRY_ASSIGN(const uint64_t size, fs.size(file));
  if (position < 0 || static_cast<uint64_t>(position) >= size) return Error(ErrorCode::position_out_of_range);
  Buffer bytes = Buffer::allocate(std::min<uint64_t>(bytes_max, size - static_cast<uint64_t>(position)));
  TRY_ASSIGN(const size_t got, fs.read_now(file, static_cast<FilePos>(position), bytes.mutable_bytes()));
  return SnapshotPiece{size, bytes.slice(0, got)};
}
}  // namespace

Status SnapshotStore::open() {
  if (!enabled()) return {};
  io::Disk& disk = runtime_.disk();
  TRY_ASSIGN(bool made, disk.exists(dir_));
  if (!made) return {};
  TRY_ASSIGN(auto entries, disk.list(dir_));
  for (const io::DirEntry& e : entries) {
    if (e.name == kTemporary) TRY(disk.remove(temporary()));
    if (auto id = snapshot_of_file(e.name)) ids_.push_back(*id);
  }
  std::sort(ids_.begin(), ids_.end(), by_offset);
  return {};
}

Status SnapshotStore::set_aside() {
  if (std::exchange(ids_, {}).empty()) return {};
  TRY(log::set_directory_aside(runtime_.disk(), dir_, "the metadata log that its snapshots belong to is gone"));
  return runtime_.disk().sync_dir_now(log_dir_);
}

Result<Buffer> SnapshotStore::load(const LogEnd& id) {
  TRY_ASSIGN(auto bytes, runtime_.disk().read_file(path(id)));
  TRY(check_snapshot(bytes));
  return Buffer::copy_of(bytes);
}

void SnapshotStore::check(const LogEnd& id, io::FileWork::Done done) {
  if (stopping_) return;
  const auto read = [name = path(id)](io::FileSystem& fs) -> Status {
    TRY_ASSIGN(const auto bytes, fs.read_file(name));
    return check_snapshot(bytes);
  };
  work_.run(dir_, read, std::move(done));
}

void SnapshotStore::step(io::FileWork::Work work, std::function<void()> then) {
  work_.run(dir_, std::move(work), [this, then = std::move(then)](const Status& done) {
    if (!done) return end_write(done);
    if (stopping_) return end_write(Error(ErrorCode::cancelled, "metadata snapshot"));
    then();
  });
}

void SnapshotStore::write(LogEnd id, std::function<Buffer()> next, std::function<void(Status)> done) {
  CHECK(enabled() && !write_, "one snapshot is written at a time", id.offset);
  if (stopping_) return done(Error(ErrorCode::cancelled));
  write_ = Write{.id = id, .next = std::move(next), .done = std::move(done)};
  const auto begin = [log_dir = log_dir_, dir = dir_, temporary = temporary()](io::FileSystem& fs) -> Status {
    // A follower that joins has no file of this log yet, and so no directory. If the log directory itself is gone, it
    // stays so.
    const auto there = fs.exists(log_dir);
    if (!there || !*there) return Error(ErrorCode::not_found, "metadata snapshot", log_dir);
    TRY(fs.make_dirs(dir));
    return fs.write_file(temporary, 0, {});
  };
  step(begin, [this] { write_piece(); });
}

void SnapshotStore::write_piece() {
  const Buffer piece = write_->next();
  if (piece.empty()) return publish();
  const FilePos at = std::exchange(write_->end, write_->end + piece.size());
  step([piece, at, temporary = temporary()](io::FileSystem& fs) { return fs.write_file(temporary, at, piece.bytes()); },
       [this] { write_piece(); });
}

void SnapshotStore::publish() {
  // The name of the directory may not be durable either.
  const auto rename = [from = temporary(), to = path(write_->id), dir = dir_,
                       log_dir = log_dir_](io::FileSystem& fs) -> Status {
    TRY(fs.sync_all_now({.files = {from}, .dirs = {}}));
    TRY(fs.rename(from, to));
    TRY(fs.sync_dir_now(dir));
    return fs.sync_dir_now(log_dir);
  };
  step(rename, [this] { end_write({}); });
}

void SnapshotStore::end_write(Status status) {
  const auto end = [this, status](const Status&) { std::exchange(write_, std::nullopt)->done(status); };
  if (status) {
    ignore(write_->id);
    ids_.insert(std::upper_bound(ids_.begin(), ids_.end(), write_->id, by_offset), write_->id);
    return end({});
  }
  // Whichever of them exists. A file that stays is whole under its final name, and replaced by the next write
  // otherwise.
  remove_files({kTemporary, snapshot_file_name(write_->id)}, end);
}

void SnapshotStore::read(const LogEnd& id, int64_t position, size_t bytes_max,
                         std::function<void(Result<SnapshotPiece>)> done) {
  if (stopping_) return done(Error(ErrorCode::cancelled));
  if (std::find(ids_.begin(), ids_.end(), id) == ids_.end()) return done(Error(ErrorCode::snapshot_not_found));
  const auto read = [name = path(id), position, bytes_max](io::FileSystem& fs) -> Result<SnapshotPiece> {
    TRY_ASSIGN(const io::FileId file, fs.open(name, io::OpenMode::read_only));
    Result<SnapshotPiece> piece = read_piece(fs, file, position, bytes_max);
    fs.close(file);
    return piece;
  };
  work_.get<SnapshotPiece>(dir_, read, std::move(done));
}

void SnapshotStore::remove_below(Offset offset) {
  std::vector<std::string> names;
  while (!ids_.empty() && ids_.front().offset < offset) {
    names.push_back(snapshot_file_name(ids_.front()));
    ids_.erase(ids_.begin());
  }
  if (!names.empty()) remove_files(std::move(names));
}

void SnapshotStore::remove(const LogEnd& id) {
  ignore(id);
  remove_files({snapshot_file_name(id)});
}

/// What cannot be removed now is found and removed by the next start.
void SnapshotStore::remove_files(std::vector<std::string> names, io::FileWork::Done done) {
  const auto remove = [dir = dir_, names = std::move(names)](io::FileSystem& fs) {
    for (const std::string& name : names) (void)fs.remove(dir + "/" + name).ok();
    return Status();
  };
  work_.run(dir_, remove, std::move(done));
}

void SnapshotStore::stop(std::function<void()> done) {
  stopping_ = true;
  work_.when_idle(std::move(done));
}

}  // namespace weir::replication
