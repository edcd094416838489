#include "processor/monitor/ingest/scraped_series.h"

#include <algorithm>
#include <bit>

#include <fmt/format.h>

#include "base/util/memory_account.h"
#include "base/wire/compress.h"
#include "processor/monitor/ingest/pushed_metrics.h"

namespace weir::processor {
namespace {

constexpr size_t kSeriesOfScrape = 5;  // `up` and the like

/// Without `honor`, a label of the page that the target has too becomes exported_NAME.
void add_target_labels(const Labels& target, bool honor, Labels& labels) {
  Labels displaced;
  for (const Label& l : target) {
    const std::string_view own = label_value(labels, l.name);
    if (!own.empty() && honor) continue;
    if (!own.empty()) displaced.push_back({l.name, std::string(own)});
    set_label(labels, l.name, l.value);
  }
  std::ranges::stable_sort(displaced, {}, [](const Label& l) { return l.name.size(); });
  for (Label& l : displaced) {
    while (!label_value(labels, l.name).empty()) l.name.insert(0, "exported_");
    set_label(labels, l.name, l.value);
  }
}

/// The limit that the labels exceed, or nullptr.
const char* exceeded_label_limit(const ScrapeJob& job, const Labels& labels) {
  const auto over = [](size_t value, size_t limit) { return limit > 0 && value > limit; };
  if (over(labels.size(), job.labels_max)) return "label_limit";
  for (const Label& l : labels) {
    if (over(l.name.size(), job.label_name_bytes_max)) return "label_name_length_limit";
    if (over(l.value.size(), job.label_value_bytes_max)) return "label_value_length_limit";
  }
  return nullptr;
}

/// The page in a reply; `storage` holds it if it was compressed. Not libcurl's job, which takes a gzip stream that is
/// cut off for a whole one.
Result<std::string_view> page_text(const ScrapeJob& job, const Result<HttpReply>& reply, Buffer& storage) {
  const auto failure = [](std::string why) { return Error(ErrorCode::malformed, "scrape", std::move(why)); };
  if (!reply) return reply.error();
  if (reply->status != 200) return failure(fmt::format("server returned HTTP status {}", reply->status));
  if (!reply->cut) {
    if (!reply->body.starts_with("\x1f\x8b")) return std::string_view(reply->body);
    auto plain = wire::decompress(wire::Compression::gzip, as_bytes(reply->body), job.body_bytes_max);
    if (plain) return as_string((storage = std::move(*plain)).bytes());
    if (plain.code() != ErrorCode::limit_reached) return failure("the page's gzip stream is cut off or damaged");
  }
  return failure(fmt::format("the page has more than {} bytes (body_size_limit)", job.body_bytes_max));
}

}  // namespace

void ScrapedPage::read(const ScrapeTarget& target, const Result<HttpReply>& reply) {
  const ScrapeJob& job = *target.job;
  Buffer storage;
  const Result<std::string_view> text = page_text(job, reply, storage);
  if (!text) {
    error = text.error().detail;
    return;
  }
  const PageFormat format = reply->content_type.starts_with("application/openmetrics-text") ? PageFormat::open_metrics
                            : reply->content_type.starts_with("text/plain")                 ? PageFormat::prometheus
                                                                                            : job.fallback;
  const auto failure = [](std::string why) { return Error(ErrorCode::limit_reached, "scrape", std::move(why)); };
  const Status read = read_exposition(*text, format, time_ms, [&](MetricRecord r, bool has_time) -> Status {
    ++scraped;
    await_memory(0);  // labels are too small for the allocator to ask
    if (!job.honor_timestamps) r.sample.time_ms = time_ms;
    add_target_labels(target.labels, job.honor_labels, r.labels);
    if (!relabel(job.metric_rules, r.labels) || r.labels.empty()) return {};
    if (!job.metric_rules.empty()) normalize(r.labels);
    if (metric_name(r.labels).empty()) return failure("metric_relabel_configs leave a series without a name");
    if (const char* limit = exceeded_label_limit(job, r.labels))
      return failure(fmt::format("{} exceeded by {}", limit, metric_name(r.labels).substr(0, 100)));
    if (++after_relabeling > job.samples_max && job.samples_max > 0) return {};  // they are still counted
    if (bytes += memory_bytes(r); bytes > kBytesMax)
      return failure("the page has too many samples; drop some with metric_relabel_configs");
    lines.push_back({std::move(r), has_time && job.honor_timestamps});
    return {};
  });
  if (!read) error = read.error().detail;
  if (read && after_relabeling > lines.size())
    error = fmt::format("sample limit exceeded: {} samples, sample_limit is {}", after_relabeling, job.samples_max);
}

ScrapedSeries::Records ScrapedSeries::update(const ScrapeTarget& target, ScrapedPage page,
                                             const SampleStore::Judge& judge) {
  ++round_;
  Records out;
  size_t added = 0, left_out = 0, doubled = 0;
  const bool up = page.error.empty();
  if (!up) page.lines.clear();
  out.records.reserve(page.lines.size() + kSeriesOfScrape);
  for (auto& [record, has_time] : page.lines) {
    const auto leave_out = [&, &labels = record.labels](const std::string& why) {
      if (left_out++ == 0) out.warning = fmt::format("{}. The first is of {}", why, metric_name(labels).substr(0, 100));
    };
    if (const char* why = refuse_record(record)) {
      leave_out(why);
      continue;
    }
    const SampleVerdict verdict = judge(record);
    if (verdict.outcome != SampleOutcome::added && !verdict.present) {
      leave_out(why_left_out(verdict.outcome));
      // The store counts those without room, and other nodes may have it.
      if (verdict.outcome != SampleOutcome::too_many) continue;
    }
    const auto [entry, is_new] = seen_.try_emplace(record.labels);
    Seen& seen = entry->second;
    added += is_new ? 1 : 0;
    const bool repeated = seen.round == round_ && seen.time_ms == record.sample.time_ms;
    doubled += repeated && is_same_value(seen.value, record.sample.value) ? 1 : 0;
    seen = {round_, record.sample.time_ms, !has_time || target.job->track_timestamps_staleness, record.sample.value};
    if (repeated || (verdict.present && !is_same_value(*verdict.present, record.sample.value)))
      leave_out("a series has two samples with the same time");
    else if (!verdict.present)
      out.records.push_back(std::move(record));
  }
  out.dropped = up ? left_out - doubled : page.after_relabeling;
  if (left_out > 0) out.warning.insert(0, fmt::format("{} samples were left out: ", left_out));
  const auto report = [&](const char* name, double value) {
    MetricRecord& r = out.records.emplace_back(MetricRecord{target.labels, {page.time_ms, value}, "gauge"});
    set_label(r.labels, kMetricName, name);
    seen_[r.labels] = {round_, page.time_ms, true};
  };
  report("up", up ? 1 : 0);
  report("scrape_duration_seconds", page.seconds);
  report("scrape_samples_scraped", static_cast<double>(page.scraped));
  report("scrape_samples_post_metric_relabeling", static_cast<double>(page.after_relabeling));
  report("scrape_series_added", static_cast<double>(added));
  end_missing(page.time_ms, up, out.records);
  return out;
}

size_t ScrapedSeries::bytes_to_update(const ScrapedPage& page) const {
  const size_t lines = page.lines.size(), added = lines - std::min(lines, seen_.size());
  return lines * sizeof(MetricRecord) + (added > 0 ? page.bytes / lines * added : 0);
}

std::vector<MetricRecord> ScrapedSeries::end(int64_t now_ms) {
  ++round_;
  std::vector<MetricRecord> out;
  end_missing(now_ms, true, out);
  return out;
}

/// After a failed scrape nothing is forgotten: the series that come back are not new.
void ScrapedSeries::end_missing(int64_t time_ms, bool forget, std::vector<MetricRecord>& out) {
  for (auto at = seen_.begin(); at != seen_.end();) {
    Seen& seen = at->second;
    const bool missing = seen.round != round_;
    if (seen.time_ms > time_ms + SeriesStore::kFutureMs) seen.time_ms = time_ms;  // the clock has gone back
    if (missing && std::exchange(seen.ends, false))
      out.push_back({at->first, {std::max(time_ms, seen.time_ms + 1), std::bit_cast<double>(kStaleBits)}, ""});
    at = missing && forget ? seen_.erase(at) : std::next(at);
  }
}

}  // namespace weir::processor
