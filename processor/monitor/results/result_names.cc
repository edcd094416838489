#include "processor/monitor/results/result_names.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/util/diag.h"

namespace weir::processor::monitor {

void ResultNames::remove(const std::string& job) {
  std::erase_if(claims_, [&](const auto& claim) { return claim.second.job == job; });
}

bool ResultNames::holds_results(std::string_view topic) const {
  return !topic.empty() && std::ranges::find(metric_topics_, topic) == metric_topics_.end();
}

bool ResultNames::is_trusted(const Claim& claim, const auth::Rights& reader) const {
  return claim.owner.unlimited() || (!reader.of_node() && claim.owner.who().principal == reader.who().principal) ||
         (!metric_topics_.empty() &&
          claim.owner.may(auth::Operation::write, auth::ResourceType::topic, metric_topics_.front()));
}

/// Whether it is pushed, scraped, recorded or the nodes' own. Some of those exist only while there is a problem.
bool ResultNames::is_plain_metric(const std::string& metric, SeriesRights& reader, const SeriesStore& store) const {
  if (metric.starts_with("weir_")) return true;
  const LabelIndex::Values& names = store.index().values(kMetricName);
  const auto named = names.find(metric);
  return named != names.end() && std::ranges::any_of(named->second.series.ids(), [&](SeriesId id) {
           const LabelIndex::Refs* labels = store.labels_of(id, store.created(), 0, INT64_MAX);
           return labels && !holds_results(store.topic_of(id)) &&
                  reader.admits(store.topic_of(id), LabelIndex::labels_of(*labels));
         });
}

bool ResultNames::belong_to(const std::string& metric, std::string_view topic, SeriesRights& reader,
                            const SeriesStore& store) {
  Claim *own = nullptr, *oldest = nullptr;  // the results of a dropped job have no claim
  const auto keep_older = [](Claim*& kept, Claim& c) {
    if (!kept || std::tie(c.created_ms, c.job) < std::tie(kept->created_ms, kept->job)) kept = &c;
  };
  bool taken = false;
  for (auto [at, end] = claims_.equal_range(metric); at != end; ++at) {
    Claim& claim = at->second;
    if (!reader.lacking(claim.topic).empty()) continue;
    if (is_trusted(claim, reader.rights())) {
      if (claim.topic == topic) return true;
      taken = true;
      continue;
    }
    if (claim.topic == topic) keep_older(own, claim);
    keep_older(oldest, claim);
  }
  taken = taken || (oldest && (!own || own->owner.who().principal != oldest->owner.who().principal));
  if (!taken && !is_plain_metric(metric, reader, store)) return true;
  if (own && !std::exchange(own->reported, true))
    WEIR_WARN(
        "job {}: other users' queries and rules leave out its series {}, because that name is taken; rename the table",
        own->job, metric);
  return false;
}

}  // namespace weir::processor::monitor
