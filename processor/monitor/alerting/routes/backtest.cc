#include "processor/monitor/alerting/routes/backtest.h"

#include <algorithm>
#include <map>

#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alerting/desk/alert_desk.h"
#include "processor/monitor/alerting/desk/promql_expressions.h"
#include "processor/monitor/series/series_overlay.h"
#include "processor/monitor/series/series_store.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {

Result<Backtest> run_backtest(const std::string& rules, const SeriesSource& source, const BacktestOptions& options) {
  RuleOptions rule_options = options.rules;
  rule_options.shares_values = false;
  AlertDesk desk(monitor::PromqlExpressions::check, std::move(rule_options));
  TRY_ASSIGN(const std::string text, clean_yaml(rules));
  TRY_ASSIGN(const std::vector<RuleGroup> groups, parse_rules(text, monitor::PromqlExpressions::check));
  TRY(desk.request({.apply = "backtest", .text = text}, options.from_ms - 1));
  SeriesStore recorded({.retention_ms = options.to_ms, .bytes_max = options.recorded_bytes_max});
  recorded.advance(options.to_ms);
  const SeriesOverlay stored(source, recorded);
  const RecordedSeries::Over all(desk.recorded(), stored);
  monitor::PromqlExpressions expressions(options.limits);
  expressions.read_from(all);

  Backtest out{{}, desk.rules().warnings("backtest")};
  std::map<std::string, size_t> firing;  // index in `out.alerts`, by the key of their record
  for (int64_t now = 0; (now = desk.next_evaluation_ms()) <= options.to_ms;) {
    const AlertDesk::Decision decision = desk.evaluate(now, expressions);
    if (options.limits.proceed) TRY(options.limits.proceed(0));
    for (const Series& s : desk.recorded().take_unwritten(now)) recorded.append(s.labels, s.samples.back());
    for (const AlertRecord& r : decision.records) {
      if (!r.value) continue;
      if (r.key.starts_with("health/") && !r.value->empty() && std::ranges::count(out.problems, *r.value) == 0)
        out.problems.push_back(*r.value);
      RuleAlert a;
      if (!r.key.starts_with("state/") || !from_json(*r.value, a)) continue;
      if (a.phase == RuleAlert::Phase::firing && firing.try_emplace(r.key, out.alerts.size()).second)
        out.alerts.push_back({a.labels, a.annotations, now, 0});
      else if (a.phase == RuleAlert::Phase::resolved)
        if (auto ended = firing.extract(r.key)) out.alerts[ended.mapped()].resolved_ms = now;
    }
  }
  monitor::MetricCatalog catalog = options.catalog;
  catalog.recorded = recorded_metrics(groups);
  expressions.consult(&catalog);
  out.rules = check_rules(groups, expressions, options.to_ms);
  if (options.limits.proceed) TRY(options.limits.proceed(0));
  return out;
}

}  // namespace weir::processor::alert
