#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "processor/monitor/host/series_rights.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// Keeps a job's results out of other users' metrics of the same name (docs/owners.md). Write on the topic of metrics
/// is the right to choose any name; a job needs no such right to name its table. Lives on the monitor thread.
class ResultNames {
 public:
  /// A column of a job's results.
  struct Claim {
    std::string job, topic;
    auth::Rights owner;
    WallMillis created_ms = 0;
    bool reported = false;
  };
  explicit ResultNames(std::vector<std::string> metric_topics) : metric_topics_(std::move(metric_topics)) {}

  void add(const std::string& metric, Claim claim) { claims_.emplace(metric, std::move(claim)); }
  void remove(const std::string& job);

  bool holds_results(std::string_view topic) const;
  /// Whether the results in `topic` belong to the metric for this reader. Only what the reader may see can take the
  /// name from them, so the outcome tells nothing about the rest.
  bool belong_to(const std::string& metric, std::string_view topic, SeriesRights& reader, const SeriesStore& store);

 private:
  bool is_trusted(const Claim& claim, const auth::Rights& reader) const;
  bool is_plain_metric(const std::string& metric, SeriesRights& reader, const SeriesStore& store) const;

  const std::vector<std::string> metric_topics_;
  std::multimap<std::string, Claim> claims_;  // by metric
};

}  // namespace weir::processor::monitor
