#pragma once
#include <string>
#include <unordered_map>
#include <vector>

#include "processor/monitor/ingest/sample_store.h"
#include "processor/monitor/ingest/scrape_target.h"

namespace weir::processor {

/// The outcome of one scrape.
struct ScrapedPage {
  static constexpr size_t kBytesMax = 256 << 20;  // A page's records have at most this size together.
  struct Line {
    MetricRecord record;
    bool has_time = false;
  };
  int64_t time_ms = 0;
  double seconds = 0;         // that it took
  std::string error{};        // why it has failed; then the lines do not count
  std::vector<Line> lines{};  // with the labels of the target, and relabeled
  size_t scraped = 0, after_relabeling = 0;
  size_t bytes = 0;  // the memory of the lines

  /// Sets all but the first two fields.
  void read(const ScrapeTarget& target, const Result<HttpReply>& reply);
};

/// The series of one target from scrape to scrape, as Prometheus keeps them. Pure.
class ScrapedSeries {
 public:
  struct Records {
    std::vector<MetricRecord> records;
    std::string warning;  // about samples that the store does not keep
    size_t dropped = 0;   // those, or all that were read from a page that is refused
  };
  /// The page's samples, the ends of the series that it no longer has, `up` and the series about the scrape.
  Records update(const ScrapeTarget& target, ScrapedPage page, const SampleStore::Judge& judge);
  /// The ends of all series, for a target that is removed.
  std::vector<MetricRecord> end(int64_t now_ms);
  /// About how much memory update() needs besides the page.
  size_t bytes_to_update(const ScrapedPage& page) const;

 private:
  struct Seen {
    uint64_t round = 0;
    int64_t time_ms = 0;
    bool ends = false;  // it gets a stale marker when it is missing
    double value = 0;
  };
  struct Hash {
    size_t operator()(const Labels& labels) const { return hash_labels(labels); }
  };
  void end_missing(int64_t time_ms, bool forget, std::vector<MetricRecord>& out);

  std::unordered_map<Labels, Seen, Hash> seen_;
  uint64_t round_ = 0;
};

}  // namespace weir::processor
