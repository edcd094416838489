#include "processor/monitor/host/backtest.h"

#include <algorithm>

#include "processor/monitor/alert/json_fields.h"

#include "processor/monitor/alert/yaml_fields.h"

namespace weir::processor::alert {

Result<Backtest> Backtest::start(const std::string& rules, CheckExpression check, int64_t from_ms, int64_t to_ms) {
  Backtest out(check, from_ms, to_ms);
  TRY_ASSIGN(const std::string text, clean_yaml(rules));
  TRY(out.desk_.request({.apply = "backtest", .text = text}, from_ms));
  return out;
}

bool Backtest::step(Expressions& expressions, std::vector<Series>& recorded) {
  const int64_t now = desk_.next_evaluation_ms(evaluated_ms_);
  if (now > to_ms_) return false;
  evaluated_ms_ = now;
  for (const AlertRecord& r : desk_.evaluate(now, expressions, recorded).records) {
    if (r.key.starts_with("health/") && !r.value->empty() &&
        std::find(problems_.begin(), problems_.end(), *r.value) == problems_.end())
      problems_.push_back(*r.value);
    RuleAlert a;
    if (!r.key.starts_with("state/") || !r.value || !from_json(*r.value, a)) continue;
    if (a.phase == RuleAlert::Phase::firing && firing_.try_emplace(r.key, alerts_.size()).second)
      alerts_.push_back({a.labels, a.annotations, now, 0});
    else if (a.phase == RuleAlert::Phase::resolved)
      if (auto ended = firing_.extract(r.key)) alerts_[ended.mapped()].resolved_ms = now;
  }
  return true;
}

}  // namespace weir::processor::alert
