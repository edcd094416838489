#include "processor/monitor/service/series_watch.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "base/text/duration.h"
#include "base/text/json_text.h"

namespace weir::processor::monitor {
namespace {

/// A topic is silent after three times its longest pause, if it has had enough pauses to tell.
constexpr Duration kSilenceMin = std::chrono::seconds(30), kPauseMin = std::chrono::milliseconds(500);
constexpr int64_t kPausesMin = 5;

constexpr std::array kHistoryCuts = {
    "Their room in memory is full. Raise weir.series.memory.bytes, or lower weir.series.retention.ms.",
    "Their series had ended, and new ones needed the memory. Remove labels whose values keep changing, or raise "
    "weir.series.memory.bytes.",
    "Memory is full, and the folder `series` cannot be written. Check the disk.",
    "Their room on disk is full. Raise weir.series.disk.bytes, or lower weir.series.retention.ms."};
static_assert(kHistoryCuts.size() == static_cast<size_t>(HistoryCut::count));

/// The rest of a sentence about a record. `of_metrics`: it is in a topic of metrics, and not the result of a job.
std::string why_lost(SampleOutcome outcome, bool of_metrics, bool column_is_full) {
  const std::string_view general = refusal_text(outcome);
  if (outcome == SampleOutcome::malformed)
    return of_metrics ? fmt::format("{}; send JSON with a `name` and a number as its `value`", general)
                      : "cannot be read back in the format of its job's table; check that its schema is still "
                        "registered, or write JSON";
  if (outcome != SampleOutcome::too_many || !column_is_full) return std::string(general);
  return fmt::format(
      "begins a series for which there is no room; one column of a job may have {} series, and no setting raises "
      "that. Leave keys with many different values, such as ids, out of its GROUP BY",
      SeriesStore::kColumnSeriesMax);
}

}  // namespace

SeriesWatch::SeriesWatch(const service::Node& node, Monitor& monitor)
    : node_(node),
      monitor_(monitor),
      losses_(node.node_id()),
      reading_(monitor.on_read([this](const RecordsRead& read) { on_read(read); })) {}

bool SeriesWatch::has_metrics(const std::string& topic) const {
  return std::ranges::count(monitor_.metric_topics(), topic) > 0;
}

/// The results of a job become series unasked, and are complete in their topic.
service::Severity SeriesWatch::severity_for(const std::string& topic) const {
  return has_metrics(topic) ? service::Severity::warning : service::Severity::info;
}

void SeriesWatch::on_read(const RecordsRead& read) {
  note_cuts();
  const std::string& name = read.tp.topic;
  for (size_t i = 0; i < read.lost_before.size(); ++i) {
    const auto topic = read.lost_before[i] > 0 ? node_.topic(name) : std::nullopt;
    if (!topic) continue;
    const auto outcome = static_cast<SampleOutcome>(i);
    losses_.note({"samples_lost",
                  name,
                  fmt::format("{}/{}/{}", topic->id.to_string(), read.tp.partition, kSampleOutcomes[i]),
                  read.lost_before[i],
                  0,
                  fmt::format("A record in the batch that ends at offset {} of partition {} {}.",
                              read.lost_before[i] - 1, read.tp.partition,
                              why_lost(outcome, has_metrics(name), monitor_.usage().full_columns.contains(name))),
                  severity_for(name),
                  {.topic = name}},
                 node_.runtime.wall_now());
  }
  if (!has_metrics(name) || name == kMetricsTopic || !monitor_.caught_up()) return;
  const MonoTime now = node_.runtime.now();
  Rhythm& rhythm = rhythms_.try_emplace(name, Rhythm{now}).first->second;
  if (const Duration pause = now - rhythm.last; pause >= kPauseMin)
    rhythm = {now, std::max(rhythm.longest_pause, pause), rhythm.pauses + 1};
}

/// A full store drops samples for good. So that is a new loss only with other limits, or with a sixth less history.
void SeriesWatch::note_cuts() {
  const SeriesLimits& limits = monitor_.limits();
  for (size_t i = 0; i < cuts_.size(); ++i) {
    const int64_t age_ms = monitor_.usage().cut_at_age_ms[i], before_ms = std::exchange(cuts_[i], age_ms);
    if (age_ms == 0 || age_ms == before_ms) continue;
    const int64_t unit_ms = age_ms < 3'600'000 ? 60'000 : 3'600'000, shown_ms = (age_ms / unit_ms + 1) * unit_ms;
    std::string detail = fmt::format("Samples were dropped after less than {} instead of {}. {}",
                                     duration_text(shown_ms), duration_text(limits.retention_ms), kHistoryCuts[i]);
    if (before_ms == 0) WEIR_WARN("metrics: {}", detail);
    const double steps = 4 * std::log2(static_cast<double>(limits.retention_ms) / static_cast<double>(shown_ms));
    losses_.note({"history_lost", "metrics",
                  fmt::format("{}/{}/{}/{}", i, limits.retention_ms, limits.bytes_max, limits.disk_bytes_max),
                  1 + static_cast<int64_t>(std::max(steps, 0.0)), 0, std::move(detail)},
                 node_.runtime.wall_now());
  }
}

void SeriesWatch::note_gap(const SeriesNote::Gap& gap) {
  if (gap.is_damage())
    return losses_.note(
        {"history_lost", "metrics", "damaged", gap.end, 0,
         fmt::format(
             "A file with old samples was damaged, and no other node could give them to node {}. Check the disks.",
             node_.node_id())},
        node_.runtime.wall_now());
  const std::string& topic = gap.target.tp.topic;
  // Nobody knows the age of what was gone before the first read.
  const bool known = gap.from != kNoOffset;
  losses_.note(
      {known ? "samples_lost" : "history_lost",
       topic,
       fmt::format("{}/{}/deleted", gap.target.topic_id.to_string(), gap.target.tp.partition),
       gap.end,
       known ? gap.end - gap.from : 0,
       fmt::format(
           "Records were deleted before node {} had read them, and no other node could give it their samples, so its "
           "queries and alerts may lack them. Raise the topic's retention.ms, or replace only one disk at a time.",
           node_.node_id()),
       !known && topic == kMetricsTopic ? service::Severity::info : severity_for(topic),
       {.topic = topic}},
      node_.runtime.wall_now());
}

void SeriesWatch::note_contested(const ContestedSeries& contested) {
  if (std::exchange(contested_, contested).metric != contested.metric && contested.count > 0)
    WEIR_WARN("metrics: several topics have series of the same name, so queries leave some out or label them: {}",
              contest_advice());
}

std::string SeriesWatch::contest_advice() const {
  const std::string name = json_text(contested_.metric.substr(0, 100));
  return fmt::format(
      R"(the query {{__name__={}, {}!=""}} shows them with their topics. Rename a metric or a job's table)", name,
      kWriterLabel);
}

void SeriesWatch::add_losses(std::vector<service::Loss>& out, bool repairing) {
  if (!repairing && monitor_.caught_up()) {
    for (const SeriesNote::Gap& gap : monitor_.gaps()) note_gap(gap);
    for (const RecordFeed::Trouble& t : monitor_.troubles())
      if (t.gap_end > 0 && t.gap_from != kNoOffset && !has_metrics(t.target.tp.topic))
        note_gap({t.target, t.gap_from, t.gap_end});
  }
  losses_.add_to(out, node_.runtime.wall_now());
}

void SeriesWatch::add_findings(service::Findings& out) const {
  std::set<std::string> behind;
  for (const RecordFeed::Trouble& trouble : monitor_.troubles())
    if (trouble.behind) behind.insert(trouble.target.tp.topic);
  const auto add = [&](const std::string& topic, const char* subject, std::string detail, service::Severity severity) {
    out.found.push_back({.kind = "not_advancing",
                         .subject = subject + topic,
                         .detail = std::move(detail),
                         .severity = severity,
                         .about = {.topic = topic},
                         .of_outage = true,
                         .effect = "metrics_partial"});
  };
  for (const std::string& topic : behind)
    add(topic, "Reading the samples of ",
        fmt::format("Node {} is more than 30s behind the samples of {}, so its queries and alerts lack the newest "
                    "ones. Unless it has "
                    "just started, send fewer samples or simplify costly rules.",
                    node_.node_id(), topic),
        severity_for(topic));
  for (const auto& [topic, why] : monitor_.obstacles())
    add(topic, "Reading the results in ",
        fmt::format("Node {} cannot read the results in {}, so its charts, queries and alerts lack them: {}. Check the "
                    "schema registry, and that the job's owner may read the subject.",
                    node_.node_id(), topic, why),
        service::Severity::warning);
  // With ACLs, not everybody may know the metric's name.
  if (contested_.count > 0)
    out.found.push_back({"series_contested", "metrics",
                         fmt::format("{} series; {}", contested_.count,
                                     node_.authority.enforces() ? "the nodes' logs name the metric" : contest_advice()),
                         service::Severity::info});
  if (!monitor_.save_failure().empty())
    out.found.push_back(
        {.kind = "not_advancing",
         .subject = fmt::format("Saving the metrics of node {}", node_.node_id()),
         .detail = fmt::format(
             "Node {} cannot save metrics in its folder `series`: {}. Check the disk; if this lasts, restart the node.",
             node_.node_id(), monitor_.save_failure()),
         .next = "weir info",
         .of_outage = true});
  for (const auto& [topic, rhythm] : rhythms_)
    if (rhythm.pauses >= kPausesMin && !behind.contains(topic) && node_.topic(topic) &&
        node_.runtime.now() - rhythm.last > std::max(kSilenceMin, 3 * rhythm.longest_pause))
      add(topic, "Topic ",
          fmt::format("The samples in {} used to come regularly, and have stopped. Check their senders.", topic),
          service::Severity::info);
}

void SeriesWatch::add_usage(std::vector<service::Usage>& out) {
  if (!monitor_.caught_up()) return;  // loading the history is not a trend
  monitor_.run([&loop = node_.runtime, take = lifetime_.guard([this](const SeriesRoom& room) { room_ = room; })](
                   const SeriesStore& store) { loop.post(std::bind_front(take, store.room())); });
  monitor_.run([&loop = node_.runtime, writers = monitor_.writers(), now = node_.runtime.wall_now(),
                take = lifetime_.guard([this](const ContestedSeries& contested) { note_contested(contested); })](
                   const SeriesStore& store) { loop.post(std::bind_front(take, writers->contested(store, now))); });
  if (room_.all.used == 0) return;
  const std::string remedy = fmt::format(
      "At the limit, new series are refused. Remove labels with many different values{}, or raise "
      "weir.series.memory.bytes.",
      node_.authority.enforces() ? "" : " from `" + room_.metric.substr(0, 100) + "`");
  for (const auto& [name, part] :
       {std::pair("room for series", room_.all), std::pair("room for the series of one metric", room_.fullest_metric)})
    out.push_back({name, static_cast<int64_t>(part.used), static_cast<int64_t>(part.limit), remedy});
}

}  // namespace weir::processor::monitor
