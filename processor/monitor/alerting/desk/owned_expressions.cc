#include "processor/monitor/alerting/desk/owned_expressions.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "processor/monitor/alert/sources.h"

namespace weir::processor::monitor {

OwnedExpressions::OwnedExpressions(const service::Node& node, const Monitor& monitor, PromqlExpressions& promql,
                                   const SeriesStore& store, const alert::RecordedSeries& recorded,
                                   const std::string& recorded_topic, const JobMetrics& jobs)
    : node_(node),
      monitor_(monitor),
      promql_(promql),
      store_(store),
      recorded_topic_(recorded_topic),
      jobs_(jobs),
      stored_(SeriesReader::on_this_thread(store, std::ref(filter_))),
      all_(recorded, stored_, std::bind_front(&OwnedExpressions::reads_recent, this)) {
  read_as({});
  promql.read_from(all_);
}

void OwnedExpressions::read_as(const auth::Rights& rights) {
  if (node_.authority.enforces()) rights_ = monitor_.series_rights(rights);
  filter_ = monitor_.series_filter(rights, rights_);
  filter_without_rights_ = monitor_.series_filter(rights, nullptr);
  catalog_.reset();
}

std::optional<alert::MissingData> OwnedExpressions::missing_data(const std::string& expr, int64_t time_ms) {
  if (!catalog_) catalog_ = MetricCatalog::of(store_, jobs_, rights_ ? rights_->rights() : auth::Rights());
  promql_.consult(&*catalog_);
  return promql_.missing_data(expr, time_ms);
}

/// Whether the rule gets recorded samples before they have come back from their topic. They would be united with any
/// series that has their labels, so those of a name that other writers have, too, wait for the store.
bool OwnedExpressions::reads_recent(const std::string& sources, const Labels& labels) {
  const std::string_view metric = metric_name(labels);
  if (!is_alert_metric(metric)) {
    const auto is_of_other_writer = [&](SeriesId id) {
      return store_.labels_of(id, store_.created(), 0, INT64_MAX) != nullptr &&
             store_.topic_of(id) != recorded_topic_ && store_.topic_of(id) != kMetricsTopic;
    };
    const auto [uncontested, is_new] = uncontested_.try_emplace(std::string(metric));
    if (is_new)
      uncontested->second = std::ranges::none_of(store_.index().carriers(kMetricName, metric), is_of_other_writer);
    if (!uncontested->second || filter_without_rights_(recorded_topic_, labels, false) == Standing::hidden)
      return false;
  }
  return !rights_ || rights_->admits_derived(sources, labels);
}

/// A rule that merely saw fewer series would end its alerts, and look healthy.
Status OwnedExpressions::act_for(const std::optional<auth::Identity>& owner, const std::string& known, bool records) {
  if (!rights_) return {};
  read_as(node_.rights_of(owner));
  known_ = known;
  std::string right = rights_->lacking(known);
  if (right.empty() && records) right = service::Access{.writes = {recorded_topic_}}.lacking(rights_->rights());
  if (right.empty()) right = service::Access{.uses = {auth::kRules}}.lacking(rights_->rights());
  if (right.empty()) return {};
  return Error(ErrorCode::topic_authorization_failed, "alert rule",
               fmt::format("its owner {} lacks {}; grant that, or apply the file again",
                           rights_->rights().who().principal, right));
}

std::string OwnedExpressions::sources() const {
  return rights_ ? alert::united_sources(rights_->sources(), known_) : "";
}

}  // namespace weir::processor::monitor
