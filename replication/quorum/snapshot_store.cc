#include "replication/quorum/snapshot_store.h"

#include <algorithm>

#include "base/util/check.h"
#include "log/strays.h"

namespace weir::replication {

namespace {
constexpr auto by_offset = [](const LogEnd& a, const LogEnd& b) { return a.offset < b.offset; };
}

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

io::Completion& SnapshotStore::operation(std::function<void(int32_t)> then) {
  Operation& o = operations_.emplace_back();
  o.store = this;
  o.self = std::prev(operations_.end());
  o.then = std::move(then);
  o.done = [](io::Completion& c, int32_t result) noexcept {
    auto& ended = static_cast<Operation&>(c);
    SnapshotStore& store = *ended.store;
    auto then = std::move(ended.then);
    store.operations_.erase(ended.self);
    then(result);
    if (!store.operations_.empty() || !store.stopped_) return;
    std::exchange(store.stopped_, nullptr)();
  };
  return o;
}

io::Completion& SnapshotStore::step(const char* what, std::function<void()> then) {
  return operation([this, what, then = std::move(then)](int32_t result) {
    if (result < 0) return end_write(io::error_of_errno(result, what));
    if (stopping_) return end_write(Error(ErrorCode::cancelled, what));
    then();
  });
}

void SnapshotStore::write(LogEnd id, std::function<Buffer()> next, std::function<void(Status)> done) {
  CHECK(enabled() && !write_, "one snapshot is written at a time", id.offset);
  if (stopping_) return done(Error(ErrorCode::cancelled));
  write_ = Write{.id = id, .next = std::move(next), .done = std::move(done)};
  io::Disk& disk = runtime_.disk();
  // A follower that joins has no file of this log yet, and so no directory. If the log directory itself is gone, it
  // stays so.
  auto there = disk.exists(log_dir_);
  if (!there || !*there) return end_write(Error(ErrorCode::not_found, "metadata snapshot", log_dir_));
  if (Status made = disk.make_dirs(dir_); !made) return end_write(made);
  auto file = disk.open(temporary(), io::OpenMode::read_write);
  if (!file) return end_write(file.error());
  write_->file = *file;
  if (Status emptied = disk.truncate(*file, 0); !emptied) return end_write(emptied);
  write_piece();
}

void SnapshotStore::write_piece() {
  write_->piece = write_->next();
  if (write_->piece.empty())
    return runtime_.disk().sync(write_->file, step("sync of a metadata snapshot", [this] { publish(); }));
  const FilePos at = write_->end;
  write_->end += write_->piece.size();
  runtime_.disk().write(write_->file, at, write_->piece.bytes(),
                        step("write of a metadata snapshot", [this] { write_piece(); }));
}

void SnapshotStore::publish() {
  io::Disk& disk = runtime_.disk();
  disk.close(std::exchange(write_->file, -1));
  if (Status renamed = disk.rename(temporary(), path(write_->id)); !renamed) return end_write(renamed);
  // The name of the directory may not be durable either.
  disk.sync_dir(dir_, step("sync of the snapshots' directory", [this] {
                  runtime_.disk().sync_dir(log_dir_, step("sync of the log directory", [this] { end_write({}); }));
                }));
}

void SnapshotStore::end_write(Status status) {
  Write w = std::move(*write_);
  write_.reset();
  io::Disk& disk = runtime_.disk();
  if (w.file >= 0) disk.close(w.file);
  if (status) {
    ignore(w.id);
    ids_.insert(std::upper_bound(ids_.begin(), ids_.end(), w.id, by_offset), w.id);
  } else {
    // Whichever of them exists. A file that stays is whole under its final name, and replaced by the next write
    // otherwise.
    for (const std::string& name : {temporary(), path(w.id)}) (void)disk.remove(name).ok();
  }
  w.done(std::move(status));
}

void SnapshotStore::read(const LogEnd& id, int64_t position, size_t bytes_max,
                         std::function<void(Result<SnapshotPiece>)> done) {
  if (stopping_) return done(Error(ErrorCode::cancelled));
  if (std::find(ids_.begin(), ids_.end(), id) == ids_.end()) return done(Error(ErrorCode::snapshot_not_found));
  io::Disk& disk = runtime_.disk();
  auto file = disk.open(path(id), io::OpenMode::read_only);
  if (!file) return done(file.error());
  auto size = disk.size(*file);
  if (!size || position < 0 || static_cast<uint64_t>(position) >= *size) {
    disk.close(*file);
    return done(size ? Error(ErrorCode::position_out_of_range) : size.error());
  }
  SnapshotPiece piece{.file_bytes = *size};
  piece.bytes = Buffer::allocate(std::min<uint64_t>(bytes_max, *size - static_cast<uint64_t>(position)));
  const Bytes into = piece.bytes.mutable_bytes();
  disk.read(*file, static_cast<FilePos>(position), into,
            operation([&disk, file = *file, piece = std::move(piece), done = std::move(done)](int32_t result) mutable {
              disk.close(file);
              if (result < 0) return done(io::error_of_errno(result, "read of a metadata snapshot"));
              piece.bytes = piece.bytes.slice(0, static_cast<size_t>(result));
              done(std::move(piece));
            }));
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
void SnapshotStore::remove_files(std::vector<std::string> names) {
  runtime_.disk().remove_files(dir_, std::move(names), operation([](int32_t) {}));
}

void SnapshotStore::stop(std::function<void()> done) {
  stopping_ = true;
  if (operations_.empty()) return done();
  stopped_ = std::move(done);
}

}  // namespace weir::replication
