#include "log/set/file_remover.h"

namespace weir::log {
namespace {

constexpr uint64_t kHeldBytesMin = 1 << 20;  // Only a file of this size or more is freed gradually.
constexpr size_t kHeldMax = 64;              // each takes a file descriptor
constexpr Duration kLeftoversFor = 60s;
constexpr Duration kRetryAfter = 20ms;
constexpr Duration kInUseFor = 3s;  // then it is not one of our own reads
// After that, files are deleted faster than they are freed. Steps grow with the delay until they keep up.
constexpr Duration kFreedWithin = 10s;

}  // namespace

FileRemover::FileRemover(io::Runtime& runtime, io::FileWork& files, DiskScheduler& scheduler,
                         std::function<bool()> short_of_space)
    : runtime_(runtime),
      files_(files),
      scheduler_(scheduler),
      short_of_space_(std::move(short_of_space)),
      retry_([this] { next_step(); }),
      work_(runtime) {}

void FileRemover::tick() {
  for (auto& leftover : std::exchange(leftovers_, {})) {
    files_.run(
        leftover.first, [dir = leftover.first](io::FileSystem& fs) { return fs.remove_tree(dir); },
        [this, leftover](const Status& removed) {
          if (!removed && runtime_.now() < leftover.second) leftovers_.push_back(leftover);
        });
  }
  next_directory();
}

size_t FileRemover::room() const {
  return short_of_space_() ? 0 : kHeldMax - std::min(kHeldMax, held_.size() + promised_);
}

void FileRemover::hold(const std::string& dir, size_t most, std::function<Status(io::FileSystem&, Files&)> work,
                       io::FileWork::Done done) {
  const auto files = std::make_shared<Files>();
  promised_ += most;
  files_.run(
      dir, [files, work = std::move(work)](io::FileSystem& fs) { return work(fs, *files); },
      [this, files, most, done = std::move(done)](const Status& result) {
        promised_ -= most;
        for (auto& file : *files) held_.push_back({std::move(file), runtime_.now()});
        if (!retry_.armed()) next_step();
        if (done) done(result);
      });
}

void FileRemover::next_directory() {
  if (dirs_.empty() || removing_ || held_.size() > kHeldMax / 2) return;
  removing_ = true;
  scheduler_.ask(
      DiskScheduler::Kind::background, kHeldBytesMin,
      [this, dir = std::move(dirs_.front())](DiskScheduler::Turn turn) { remove_files(dir, std::move(turn)); });
  dirs_.pop_front();
}

void FileRemover::remove_files(const std::string& dir, DiskScheduler::Turn turn) {
  turn->use(0);
  const size_t most = std::min(room(), kHeldMax / 2);
  const auto work = [dir, most](io::FileSystem& fs, Files& held) -> Status {
    const auto entries = fs.list(dir);
    if (!entries) return fs.remove_tree(dir);
    for (const io::DirEntry& e : *entries) {
      if (e.size < kHeldBytesMin || most == 0) continue;
      if (held.size() == most) return ErrorCode::operation_not_attempted;
      if (auto file = fs.hold(dir + "/" + e.name, kHeldBytesMin)) held.push_back(std::move(file));
      TRY(fs.remove_if_there(dir + "/" + e.name));
    }
    return fs.remove_tree(dir);
  };
  hold(dir, most, work, [this, dir, turn = std::move(turn)](const Status& removed) {
    removing_ = false;
    if (removed.code() == ErrorCode::operation_not_attempted)
      dirs_.push_back(dir);  // the rest has to wait for room
    else if (!removed)
      leftovers_.emplace_back(dir, runtime_.now() + kLeftoversFor);
    next_directory();
  });
}

void FileRemover::free_gradually(const std::string& dir, std::vector<std::string> names) {
  const size_t most = std::min(room(), names.size());
  if (most == 0) return;
  const auto work = [dir, most, names = std::move(names)](io::FileSystem& fs, Files& held) {
    for (const std::string& name : names) {
      if (held.size() == most) break;
      if (auto file = fs.hold(dir + "/" + name, kHeldBytesMin)) held.push_back(std::move(file));
    }
    return Status();
  };
  hold(dir, most, work, nullptr);
}

void FileRemover::next_step() {
  if (held_.empty() || std::exchange(freeing_, true)) return;
  scheduler_.ask(DiskScheduler::Kind::background, flow::kDisk.most_bytes,
                 [this](DiskScheduler::Turn turn) { free_step(std::move(turn)); });
}

void FileRemover::free_step(DiskScheduler::Turn turn) {
  using Left = io::DoomedFile::Left;
  const Duration waited = runtime_.now() - held_.front().since;
  const bool at_once = short_of_space_();
  const uint64_t bytes = at_once ? UINT64_MAX : turn->bytes() << std::min<int64_t>(waited / kFreedWithin, 16);
  const auto left = std::make_shared<Left>();
  turn->use(0);
  work_.run(
      [file = held_.front().file, bytes, left, patient = !at_once && waited < kInUseFor] {
        *left = file->shrink(bytes);
        if (*left == Left::in_use && !patient) {
          file->close();
          *left = Left::nothing;
        }
      },
      [this, left, turn = std::move(turn)] {
        freeing_ = false;
        if (*left == Left::in_use) held_.push_back(held_.front());
        if (*left != Left::some) held_.pop_front();
        *left == Left::in_use ? runtime_.arm_in(retry_, kRetryAfter) : next_step();
        next_directory();
      });
}

}  // namespace weir::log
