#include "processor/monitor/alerting/owned_expressions.h"

#include <fmt/format.h>

#include "processor/monitor/alert/sources.h"

namespace weir::processor::monitor {

OwnedExpressions::OwnedExpressions(const service::Node& node, const Monitor& monitor, PromqlExpressions& promql,
                                   const SeriesStore& store, const alert::RecordedSeries& recorded,
                                   const std::string& recorded_topic)
    : node_(node),
      monitor_(monitor),
      promql_(promql),
      recorded_topic_(recorded_topic),
      rights_(node.authority.enforces() ? monitor.series_rights({}) : nullptr),
      stored_(SeriesReader::on_this_thread(store, stored_filter())),
      all_(recorded, stored_, [this](const std::string& sources, const Labels& labels) {
        return !rights_ || rights_->admits_derived(sources, labels);
      }) {
  promql.read_from(all_);
}

SeriesFilter OwnedExpressions::stored_filter() {
  if (!rights_) return nullptr;
  return [this](std::string_view topic, const Labels& labels) { return rights_->admits(topic, labels); };
}

/// A rule that merely saw fewer series would end its alerts, and look healthy.
Status OwnedExpressions::act_for(const std::optional<auth::Identity>& owner, const std::string& known, bool records) {
  if (!rights_) return {};
  rights_ = monitor_.series_rights(node_.rights_of(owner));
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
