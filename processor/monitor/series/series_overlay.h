#pragma once
#include "processor/monitor/series/series.h"

namespace weir::processor {

/// The series of two sources. One that both have is taken from `upper`.
class SeriesOverlay final : public SeriesSource {
 public:
  SeriesOverlay(const SeriesSource& lower, const SeriesSource& upper) : lower_(lower), upper_(upper) {}
  Result<std::vector<Series>> select(const std::vector<LabelMatcher>& matchers, int64_t start_ms, int64_t end_ms,
                                     size_t samples_max) const override;
  Result<std::vector<Labels>> find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                   int64_t end_ms) const override;

 private:
  const SeriesSource& lower_;
  const SeriesSource& upper_;
};

}  // namespace weir::processor
