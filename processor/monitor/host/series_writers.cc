#include "processor/monitor/host/series_writers.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/cluster/own_topics.h"
#include "processor/monitor/promql/query.h"
#include "processor/monitor/series/reserved_series.h"
#include "processor/monitor/series/series_reader.h"

namespace weir::processor::monitor {
namespace {

using Claim = SeriesWriters::Claim;

bool owner_may_write(const Claim& claim, std::string_view topic) {
  return claim.owner.may(auth::Operation::write, auth::ResourceType::topic, topic);
}

bool is_older_claim(const Claim* a, const Claim* b) {
  return std::tie(a->created_ms, a->job) < std::tie(b->created_ms, b->job);
}

}  // namespace

/// A job that writes to a topic of metrics is a sender like any other.
void SeriesWriters::add(const std::string& metric, Claim claim) {
  if (holds_results(claim.topic)) claims_.emplace(metric, std::move(claim));
}

void SeriesWriters::remove(const std::string& job) {
  std::erase_if(claims_, [&](const auto& claim) { return claim.second.job == job; });
}

bool SeriesWriters::holds_results(std::string_view topic) const {
  return !topic.empty() && std::ranges::find(metric_topics_, topic) == metric_topics_.end();
}

Standing SeriesWriters::View::standing(const SeriesStore& store, std::string_view topic, const Labels& labels,
                                       bool by_writer) {
  if (by_writer) return Standing::pushed;
  const std::string_view metric = metric_name(labels);
  if (topic == kMetricsTopic && (is_alert_metric(metric) || label_value(labels, kSourcesLabel).empty()))
    return Standing::privileged;
  if (is_node_figure(labels)) return Standing::hidden;  // releases up to 0.3.0 have stored such series
  const auto [known, is_new] = known_.try_emplace({std::string(metric), std::string(topic)});
  if (is_new) known->second = of_metric(store, known->first.first, topic);
  return known->second;
}

bool SeriesWriters::View::is_privileged(const Claim& claim) const {
  const auth::Rights& reader = reader_.rights();
  return claim.owner.unlimited() || (!reader.of_node() && claim.owner.who().principal == reader.who().principal);
}

Standing SeriesWriters::View::of_metric(const SeriesStore& store, const std::string& metric, std::string_view topic) {
  if (writers_.secured_ && is_alert_metric(metric)) return Standing::hidden;
  std::vector<const Claim*> claims;
  for (auto [at, end] = writers_.claims_.equal_range(metric); at != end; ++at)
    if (reader_.lacking(at->second.topic).empty()) claims.push_back(&at->second);
  if (writers_.holds_results(topic)) return of_results(store, metric, topic, claims);
  const bool recorded = topic == kMetricsTopic;
  const auto takes_name = [&](const Claim* claim) {
    return is_privileged(*claim) || (!recorded && !topic.empty() && owner_may_write(*claim, topic));
  };
  if (writers_.secured_ && std::ranges::any_of(claims, takes_name)) return Standing::hidden;
  if (recorded) return Standing::computed;
  return !topic.empty() && topic == writers_.metric_topics_.front() ? Standing::in_first_topic : Standing::pushed;
}

/// `claims`: those on the metric whose results the reader may see.
Standing SeriesWriters::View::of_results(const SeriesStore& store, const std::string& metric, std::string_view topic,
                                         const std::vector<const Claim*>& claims) {
  std::vector<const Claim*> own;  // none: the job was dropped
  std::ranges::copy_if(claims, std::back_inserter(own), [&](const Claim* claim) { return claim->topic == topic; });
  const auto privileged = [&](const Claim* claim) { return is_privileged(*claim); };
  if (std::ranges::any_of(own, privileged)) return Standing::privileged;
  if (!writers_.secured_) return Standing::pushed;
  if (std::ranges::any_of(claims, privileged)) return Standing::hidden;
  // Write on the first topic of metrics is the right to add series of any name. Other owners need a name that is free.
  const auto may_push = [&](const Claim* claim) { return owner_may_write(*claim, writers_.metric_topics_.front()); };
  if (std::ranges::any_of(own, may_push)) return Standing::computed;
  if (metric.starts_with("weir_")) return Standing::hidden;  // some of those exist only while there is a problem
  if (own.empty())
    return claims.empty() && !was_pushed_before(store, metric, INT64_MAX) ? Standing::pushed : Standing::hidden;
  const Claim& claim = *std::ranges::min(own, is_older_claim);
  const bool is_first = std::ranges::min(claims, is_older_claim)->owner.who().principal == claim.owner.who().principal;
  return is_first && !was_pushed_before(store, metric, claim.created_ms) ? Standing::computed : Standing::hidden;
}

/// Scraped and recorded series and the nodes' own count, too.
bool SeriesWriters::View::was_pushed_before(const SeriesStore& store, const std::string& metric, WallMillis time_ms) {
  return std::ranges::any_of(store.index().carriers(kMetricName, metric), [&](SeriesId id) {
    const LabelIndex::Refs* labels = store.labels_of(id, store.created(), 0, INT64_MAX);
    return labels != nullptr && store.first_seen_ms(id) <= time_ms && !writers_.holds_results(store.topic_of(id)) &&
           reader_.admits(store.topic_of(id), LabelIndex::labels_of(*labels));
  });
}

ContestedSeries SeriesWriters::contested(const SeriesStore& store, WallMillis now) const {
  const int64_t since_ms = now - promql::kLookbackMs;
  const auto current = [&](SeriesId id) { return store.labels_of(id, store.created(), since_ms, INT64_MAX); };
  std::set<std::string> metrics{kAlertsMetric, kAlertsForStateMetric};
  for (const auto& [metric, claim] : claims_) metrics.insert(metric);
  for (const char* label : {kWriterLabel, kSourcesLabel})
    for (const auto& [value, carriers] : store.index().values(label))
      for (const SeriesId id : carriers.series.ids())
        if (const LabelIndex::Refs* labels = current(id)) metrics.emplace(LabelIndex::value_of(*labels, kMetricName));

  View view(*this, SeriesRights({}, std::make_shared<SeriesRights::Jobs>()));
  const SeriesReader reader = SeriesReader::on_this_thread(store,
                                                           std::bind_front(&View::standing, &view, std::cref(store)));
  ContestedSeries out;
  for (const std::string& metric : metrics) {
    std::map<std::string_view, const LabelIndex::Refs*> topics;  // with one series of each
    for (const SeriesId id : store.index().carriers(kMetricName, metric))
      if (const LabelIndex::Refs* labels = current(id)) topics.emplace(store.topic_of(id), labels);
    const auto is_hidden = [&](const auto& topic) {
      return view.standing(store, topic.first, LabelIndex::labels_of(*topic.second), false) == Standing::hidden;
    };
    if (topics.size() < 2 && std::ranges::none_of(topics, is_hidden)) continue;
    const auto count = [&](LabelMatcher::Kind has_writer) {
      const auto found = reader.find({{kMetricName, LabelMatcher::Kind::equal, metric}, {kWriterLabel, has_writer, ""}},
                                     since_ms, INT64_MAX);
      return found ? found->size() : 0;
    };
    const size_t all = count(LabelMatcher::Kind::not_equal), undisputed = count(LabelMatcher::Kind::equal);
    if (all <= undisputed) continue;
    out.count += all - undisputed;
    if (out.metric.empty()) out.metric = metric;
  }
  return out;
}

}  // namespace weir::processor::monitor
