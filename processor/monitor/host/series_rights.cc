#include "processor/monitor/host/series_rights.h"

#include <algorithm>
#include <array>

#include "base/text/split.h"
#include "processor/monitor/alert/sources.h"
#include "processor/monitor/ingest/telemetry.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor::monitor {
namespace {

/// For one source.
std::string right_missing_for(std::string_view source, const auth::Rights& rights) {
  if (rights.unlimited() || source == alert::kNoSource || source == alert::kLabelledSource) return {};
  if (source == alert::kClusterSource || source == alert::kAlertsSource) {
    const std::string name = source == alert::kClusterSource ? auth::kCluster : auth::kRules;
    return rights.may(auth::Operation::describe, auth::ResourceType::cluster, name) ? ""
                                                                                    : "Describe on Cluster " + name;
  }
  if (source.starts_with(':')) return "the rights of a super user";
  return rights.may(auth::Operation::read, auth::ResourceType::topic, source) ? ""
                                                                              : "Read on Topic " + std::string(source);
}

/// Returns the source of a series in the nodes' own topic that has no kSourcesLabel.
const char* source_of_own_series(const Labels& labels) {
  if (!is_named_like_node_series(labels)) return alert::kAnySource;  // a rule's
  const auto has = [&](const char* label) { return !label_value(labels, label).empty(); };
  if (has("subject")) return ":cluster,:labels";
  return std::ranges::any_of(std::array{"topic", "group", "job"}, has) ? alert::kLabelledSource : alert::kClusterSource;
}

}  // namespace

bool SeriesRights::admits(std::string_view topic, const Labels& labels) {
  const std::string_view label = label_value(labels, kSourcesLabel);
  if (topic == kMetricsTopic) return admits_derived(label.empty() ? source_of_own_series(labels) : label, labels);
  const std::string sources = alert::united_sources(topic.empty() ? alert::kAnySource : topic, label);
  // A series of the nodes may have been scraped.
  const bool of_nodes = metric_name(labels).starts_with("weir_");
  return admits_derived(of_nodes ? alert::united_sources(sources, alert::kLabelledSource) : sources, labels);
}

bool SeriesRights::admits_derived(std::string_view sources, const Labels& labels) {
  if (sources.empty()) sources = alert::kAnySource;
  if (!sees(sources, labels)) return false;
  if (!admitted_.contains(sources)) admitted_.emplace(sources);
  return true;
}

std::string SeriesRights::sources() const {
  std::string all = alert::kNoSource;
  for (const std::string& more : admitted_) all = alert::united_sources(all, more);
  return all;
}

bool SeriesRights::sees(std::string_view sources, const Labels& labels) {
  if (sight_.unlimited()) return true;
  return !sources.empty() && lacking(sources).empty() &&
         (sources.find(alert::kLabelledSource) == std::string_view::npos || sees_subjects(labels));
}

std::string SeriesRights::lacking(std::string_view sources) {
  if (const auto known = lacking_.find(sources); known != lacking_.end()) return known->second;
  std::string& right = lacking_[std::string(sources)];
  for (const std::string_view source : split_at(sources, ','))
    if (right.empty()) right = right_missing_for(source, rights());
  return right;
}

/// The labels are those of base/metrics/metrics.def.
bool SeriesRights::sees_subjects(const Labels& labels) {
  const std::string_view topic = label_value(labels, "topic"), group = label_value(labels, "group");
  if ((!topic.empty() && !sight_.sees_topic(topic)) || (!group.empty() && !sight_.sees_group(group))) return false;
  // Older releases put errors into this label, and a rule may have dropped the job's name.
  if (const std::string_view wait = label_value(labels, "waiting_for");
      !wait.empty() && !service::is_wait_summary(wait))
    return false;
  // In other series, `job` may name what was scraped.
  const std::string_view job = label_value(labels, "job");
  if ((jobs_->contains(job) || metric_name(labels).starts_with("weir_job_")) && !sees_job(job)) return false;
  return label_value(labels, "subject").empty() || sees_problem(labels);
}

bool SeriesRights::sees_job(std::string_view name) {
  const auto job = jobs_->find(name);
  return job != jobs_->end() && sight_.sees(job->second);
}

/// The kinds are those of broker/diagnosis/health/kinds.def.
bool SeriesRights::sees_problem(const Labels& labels) {
  const std::string_view kind = label_value(labels, "kind"), subject = label_value(labels, "subject");
  if (kind.starts_with("job_") || kind.starts_with("sink_")) return sees_job(subject);
  if (kind.starts_with("group_") || kind.starts_with("dead_letters_") || kind == "records_unread")
    return sight_.sees_group(subject);
  if (kind.starts_with("topic_") || kind == "records_lost") return sight_.sees_topic(subject);
  if (kind == "transaction_open")
    return rights().may(auth::Operation::describe, auth::ResourceType::transactional_id, subject);
  const auto begins = [&](const char* word) { return kind.starts_with(word); };
  if (std::ranges::any_of(std::array{"alert_", "rule_", "receiver_"}, begins)) return sight_.sees_cluster(auth::kRules);
  // The subject of any other kind may hold any name.
  constexpr std::array kWithoutNames{"node_",
                                     "quorum_",
                                     "electing",
                                     "voter_",
                                     "peer_",
                                     "partitions_",
                                     "replicas_",
                                     "disk_",
                                     "clock_",
                                     "certificate_",
                                     "listener_",
                                     "login",
                                     "scrape_",
                                     "notify_",
                                     "rules_",
                                     "jobs_",
                                     "alerts_unknown",
                                     "transaction_orphaned",
                                     "records_set_aside",
                                     "samples_replaced",
                                     "series_contested",
                                     "more"};
  return sight_.unlimited() || std::ranges::any_of(kWithoutNames, begins);
}

}  // namespace weir::processor::monitor
