#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/views/sight.h"
#include "processor/monitor/series/series.h"

namespace weir::processor::monitor {

/// Decides which series and alerts one user sees (docs/operate/owners.md), and notes the sources (alert/sources.h) of
/// the series that it admits. It remembers decisions, so it serves one query or evaluation. Lives on the monitor
/// thread.
class SeriesRights {
 public:
  using Jobs = std::map<std::string, service::JobScope, std::less<>>;  // by name
  SeriesRights(auth::Rights rights, std::shared_ptr<const Jobs> jobs)
      : sight_(std::move(rights)), jobs_(std::move(jobs)) {}
  const auth::Rights& rights() const { return sight_.rights(); }

  /// `topic` as for a SeriesFilter.
  bool admits(std::string_view topic, const Labels& labels);
  /// The same for a series whose sources are known.
  bool admits_derived(std::string_view sources, const Labels& labels);
  /// Returns the sources of all series that were admitted.
  std::string sources() const;

  bool sees(std::string_view sources, const Labels& labels);
  /// The first right that is missing for these sources: "Read on Topic orders". Empty if none is.
  std::string lacking(std::string_view sources);

 private:
  bool sees_subjects(const Labels& labels);
  bool sees_job(std::string_view name);
  bool sees_problem(const Labels& labels);

  service::Sight sight_;
  const std::shared_ptr<const Jobs> jobs_;
  std::map<std::string, std::string, std::less<>> lacking_;  // by sources
  std::set<std::string, std::less<>> admitted_;              // sources
};

}  // namespace weir::processor::monitor
