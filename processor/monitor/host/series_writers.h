#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "processor/monitor/host/series_rights.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// Series that queries leave out, or tell apart by kWriterLabel, because another writer has their name or labels.
struct ContestedSeries {
  size_t count = 0;
  std::string metric{};  // One of them has this metric.
};

/// Decides whose series count for a reader when several topics have a metric of the same name (docs/operate/owners.md,
/// Names). Only what the reader may see can take a name, so the outcome tells nothing about the rest. Lives on the
/// monitor thread.
class SeriesWriters {
 public:
  /// A column of a job's results.
  struct Claim {
    std::string job, topic;
    auth::Rights owner;
    WallMillis created_ms = 0;
  };
  /// `secured`: there is an authorizer. Without one, no series loses its name, and only twins are kept apart.
  SeriesWriters(std::vector<std::string> metric_topics, bool secured)
      : metric_topics_(std::move(metric_topics)), secured_(secured) {}

  void add(const std::string& metric, Claim claim);
  void remove(const std::string& job);

  /// Serves one query or evaluation, because it remembers decisions. It leaves the reader's rights to the caller.
  class View {
   public:
    /// `writers` must outlive it.
    View(const SeriesWriters& writers, SeriesRights reader) : writers_(writers), reader_(std::move(reader)) {}
    /// See SeriesFilter.
    Standing standing(const SeriesStore& store, std::string_view topic, const Labels& labels, bool by_writer);

   private:
    Standing of_metric(const SeriesStore& store, const std::string& metric, std::string_view topic);
    Standing of_results(const SeriesStore& store, const std::string& metric, std::string_view topic,
                        const std::vector<const Claim*>& claims);
    bool is_privileged(const Claim& claim) const;
    bool was_pushed_before(const SeriesStore& store, const std::string& metric, WallMillis time_ms);

    const SeriesWriters& writers_;
    SeriesRights reader_;
    std::map<std::pair<std::string, std::string>, Standing> known_;  // by metric and topic
  };

  /// Among the series with current samples, as the cluster's own rules see them.
  ContestedSeries contested(const SeriesStore& store, WallMillis now) const;

 private:
  bool holds_results(std::string_view topic) const;

  const std::vector<std::string> metric_topics_;
  const bool secured_;
  std::multimap<std::string, Claim> claims_;  // by metric
};

}  // namespace weir::processor::monitor
