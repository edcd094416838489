#include "processor/job/core/pipeline.h"

#include <memory>

#include "processor/outside_wait.h"

namespace weir::processor {

Pipeline::Pipeline(PipelineSteps& steps, size_t pieces, size_t slots)
    : steps_(steps), slots_(slots), read_(pieces), unanswered_(pieces), end_(pieces) {}

void Pipeline::take_all() try {
  const std::function<void()> release = [this] { release_readers(); };
  const auto forget = [](const void*) { OutsideWait::before_pause = nullptr; };
  const std::unique_ptr<const void, decltype(forget)> hook(OutsideWait::before_pause = &release, forget);
  for (size_t piece = 0; piece < end_; ++piece) {
    for (uint32_t seen = changes_; !read_[piece]; seen = changes_) {
      if (end_ == 0) return;
      if (!read_next()) changes_.wait(seen);
    }
    if (unanswered_[piece]) steps_.read(piece, piece % slots_);
    if (!steps_.take(piece, piece % slots_)) end_ = piece + 1;
    next_take_ = piece + 1;
    announce();
  }
} catch (...) {
  give_up();
  throw;
}

void Pipeline::read_ahead() try {
  for (uint32_t seen = changes_; next_read_ < end_ && !alone_; seen = changes_)
    if (!read_next() && next_read_ < end_) changes_.wait(seen);
} catch (...) {
  give_up();
  throw;
}

void Pipeline::give_up() {
  end_ = 0;
  announce();
}

void Pipeline::release_readers() {
  alone_ = true;
  announce();
}

/// False if no piece is left or no slot is free.
bool Pipeline::read_next() {
  size_t piece = next_read_;
  do {
    if (piece >= end_ || piece >= next_take_ + slots_) return false;
  } while (!next_read_.compare_exchange_weak(piece, piece + 1));
  try {
    steps_.read(piece, piece % slots_);
  } catch (const OutsideUnavailable&) {
    unanswered_[piece] = 1;
    release_readers();
  }
  read_[piece] = true;
  announce();
  return true;
}

void Pipeline::announce() {
  ++changes_;
  changes_.notify_all();
}

}  // namespace weir::processor
