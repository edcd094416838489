#pragma once
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace weir::processor {

/// What a Pipeline does with each piece of work.
class PipelineSteps {
 public:
  virtual ~PipelineSteps() = default;
  /// Called for each piece, for several pieces at a time. The slot is in use until the piece has been taken.
  virtual void read(size_t piece, size_t slot) = 0;
  /// Called for one piece after the other. False: the pieces after this one are not needed.
  virtual bool take(size_t piece, size_t slot) = 0;
};

/// Takes pieces of work through two steps: any number of threads read them ahead, and one thread takes them in order.
/// So what take() does is independent of the threads, and the state that it changes stays in one processor's cache.
/// An exception of a step leaves the call that ran it, and the calls on other threads return.
/// But if a read ahead gets no answer (outside_wait.h), the thread that takes reads the piece again. While that one
/// waits, the others are released.
class Pipeline {
 public:
  /// At most `slots` pieces are between the two steps.
  Pipeline(PipelineSteps& steps, size_t pieces, size_t slots);

  /// Takes all pieces, and reads whenever the next one is not ready. Exactly one thread calls it.
  void take_all();
  /// Reads until nothing is left to read. Any number of other threads may call it.
  void read_ahead();

 private:
  bool read_next();
  void give_up();
  void release_readers();
  void announce();

  PipelineSteps& steps_;
  const size_t slots_;
  std::vector<std::atomic<bool>> read_;  // by piece
  std::vector<uint8_t> unanswered_;      // by piece; set before `read_`
  std::atomic<bool> alone_{false};
  std::atomic<size_t> next_read_{0}, next_take_{0};
  std::atomic<size_t> end_;           // of the pieces that are needed
  std::atomic<uint32_t> changes_{0};  // threads without work wait for the next one
};

}  // namespace weir::processor
