#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "processor/monitor/alert/rule.h"
#include "processor/monitor/ingest/exposition_reader.h"
#include "processor/monitor/ingest/relabel.h"
#include "processor/monitor/yaml/http_fields.h"

/// What a prometheus.yml and its files of targets say about scraping (docs/monitor/monitoring.md).
namespace weir::processor {

/// An element of `static_configs`, or of a file of targets.
struct TargetGroup {
  std::vector<std::string> addresses;
  Labels labels;
};

/// What `global` sets for all jobs. A limit of 0 is none.
struct ScrapeDefaults {
  int64_t interval_ms = 60'000, timeout_ms = 10'000;
  std::vector<std::string> protocols = {"OpenMetricsText1.0.0", "OpenMetricsText0.0.1", "PrometheusText1.0.0",
                                        "PrometheusText0.0.4"};
  size_t body_bytes_max = 16 << 20;
  size_t samples_max = 0, targets_max = 0, dropped_targets_max = 0;
  size_t labels_max = 0, label_name_bytes_max = 0, label_value_bytes_max = 0;
};

/// An element of `scrape_configs`. The paths of its files do not depend on the working directory.
struct ScrapeJob : ScrapeDefaults {
  std::string name, scheme = "http", path = "/metrics";
  std::map<std::string, std::vector<std::string>> params;
  bool honor_labels = false, honor_timestamps = true, track_timestamps_staleness = false, compression = true;
  PageFormat fallback = PageFormat::prometheus;  // for an unknown Content-Type
  alert::HttpFields http;
  HttpHeaders headers, header_files;
  std::vector<RelabelRule> target_rules, metric_rules;
  std::vector<TargetGroup> groups;
  std::vector<std::string> target_files;  // patterns
};

struct ScrapeConfig {
  ScrapeDefaults global;
  alert::RuleDefaults rules;
  std::vector<std::shared_ptr<const ScrapeJob>> jobs;
  std::vector<std::string> job_files;  // patterns of `scrape_config_files`
  std::vector<std::string> warnings;   // about what has no effect
  /// Mistakes that a node starts with, but that a reload must not add; by the field and its value.
  std::map<std::string, Error> tolerated;
};

/// Adds what a file says to `out`: first the main one, then those of its `job_files`. `saved`: the file's bytes.
/// Errors: invalid_argument, whose detail begins with PATH:LINE:COLUMN.
Status read_scrape_config(const std::string& path, std::string_view saved, bool main, ScrapeConfig& out);
/// A file of `file_sd_configs`, in JSON or YAML. Errors: likewise.
Result<std::vector<TargetGroup>> read_target_groups(const std::string& path, std::string_view saved);

/// The header Accept for a job's `protocols`; empty if Weir reads none of them.
std::string accept_header(const std::vector<std::string>& protocols);

}  // namespace weir::processor
