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

FileRemover::FileRemover(io::Runtime& runtime, DiskScheduler& scheduler, std::function<bool()> short_of_space)
    : runtime_(runtime),
      scheduler_(scheduler),
      short_of_space_(std::move(short_of_space)),
      retry_([this] { next_step(); }),
      work_(runtime) {}

void FileRemover::tick() {
  std::erase_if(leftovers_, [this](const auto& leftover) {
    return runtime_.disk().remove_tree(leftover.first).ok() || runtime_.now() >= leftover.second;
  });
  next_directory();
}

void FileRemover::next_directory() {
  if (dirs_.empty() || removal_ || held_.size() > kHeldMax / 2) return;
  removal_ = std::make_unique<Removal>();
  removal_->remover = this;
  removal_->dir = std::move(dirs_.front());
  dirs_.pop_front();
  removal_->done = [](io::Completion& c, int32_t result) noexcept {
    static_cast<Removal&>(c).remover->files_removed(result);
  };
  scheduler_.ask(DiskScheduler::Kind::background, kHeldBytesMin,
                 [this](DiskScheduler::Turn turn) { remove_files(std::move(turn)); });
}

void FileRemover::remove_files(DiskScheduler::Turn turn) {
  removal_->turn = std::move(turn);
  removal_->turn->use(0);
  std::vector<std::string> names;
  if (const auto entries = runtime_.disk().list(removal_->dir)) {
    for (const io::DirEntry& e : *entries) {
      removal_->all = e.size < kHeldBytesMin || held_.size() < kHeldMax;
      if (!removal_->all) break;
      if (e.size >= kHeldBytesMin) free_gradually(removal_->dir + "/" + e.name);
      names.push_back(e.name);
    }
  }
  runtime_.disk().remove_files(removal_->dir, std::move(names), *removal_);
}

void FileRemover::files_removed(int32_t result) {
  const std::unique_ptr<Removal> ended = std::move(removal_);
  if (!ended->all && result >= 0)
    dirs_.push_back(ended->dir);
  else if (!runtime_.disk().remove_tree(ended->dir))
    leftovers_.emplace_back(ended->dir, runtime_.now() + kLeftoversFor);
  next_directory();
}

void FileRemover::free_gradually(const std::string& path) {
  if (held_.size() >= kHeldMax || short_of_space_()) return;
  auto file = io::DoomedFile::hold(runtime_, path, kHeldBytesMin);
  if (!file) return;
  held_.push_back({std::move(file), runtime_.now()});
  if (!retry_.armed()) next_step();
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
