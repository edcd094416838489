#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "processor/monitor/ingest/scrape_config.h"

namespace weir::processor {

/// A page of metrics, and how to scrape it.
struct ScrapeTarget {
  std::shared_ptr<const ScrapeJob> job;
  Labels discovered;  // before relabeling
  Labels labels{};    // that its series get
  Url url{};
  int64_t interval_ms = 0, timeout_ms = 0;
  bool dropped = false;   // by relabeling; then it has nothing but `job` and `discovered`
  std::string problem{};  // why each of its scrapes fails

  /// An element of weir.scrape.targets: "JOB=URL", or a URL alone for the job "scrape". Errors: invalid_argument.
  static Result<ScrapeTarget> parse(std::string_view text, int64_t interval_ms);
  /// An address of a job with the labels of its group, relabeled. Errors: invalid_argument.
  static Result<ScrapeTarget> of(const std::shared_ptr<const ScrapeJob>& job, const std::string& address,
                                 Labels labels);

  /// Without user and password.
  std::string url_text() const;
  /// Tells it from all other targets.
  std::string id() const;
  /// Reads the files with its secrets, and blocks for that. Errors: not_found.
  Result<HttpRequest> request() const;
};

}  // namespace weir::processor
