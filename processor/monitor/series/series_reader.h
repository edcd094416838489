#pragma once
#include <chrono>
#include <functional>

#include "processor/monitor/series/series_store.h"

namespace weir::processor {

/// Reads a store that lives on another thread, and takes little of that thread's time. In short turns there, it finds
/// the series and copies their compressed samples; it decodes and sorts them on its own thread. The store may change
/// between two turns: the reader sees the series that existed at the first one, each as it is when its turn comes.
class SeriesReader final : public SeriesSource {
 public:
  /// Owns all that it uses, so it may still run after the reader has given up waiting.
  using Turn = std::function<Status(const SeriesStore&)>;
  struct Options {
    /// Has the turn run on the store's thread, and returns its result.
    std::function<Status(Turn)> visit;
    /// Called every now and then with the memory of the result so far. An error ends the selection.
    std::function<Status(size_t bytes)> proceed{};
    std::chrono::microseconds turn_length = std::chrono::milliseconds(5);
    /// Called on the store's thread, and owns all that it uses. Null: all series.
    SeriesFilter filter{};
  };
  explicit SeriesReader(Options options) : options_(std::move(options)) {}
  static SeriesReader on_this_thread(const SeriesStore& store, SeriesFilter filter = nullptr) {
    return SeriesReader({.visit = [&store](const Turn& turn) { return turn(store); }, .filter = std::move(filter)});
  }

  Result<std::vector<Series>> select(const std::vector<LabelMatcher>& matchers, int64_t start_ms, int64_t end_ms,
                                     size_t samples_max) const override;
  Result<std::vector<Labels>> find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                   int64_t end_ms) const override;

 private:
  /// Without `samples_max`, the series have no samples.
  Result<std::vector<Series>> read(const std::vector<LabelMatcher>& matchers, int64_t start_ms, int64_t end_ms,
                                   std::optional<size_t> samples_max) const;
  const Options options_;
};

}  // namespace weir::processor
