#include "processor/monitor/alerting/routes/rule_checks.h"

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "processor/monitor/alert/changing_labels.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kCheckWarningsMax = 20;

RuleCheck check_rule(const RuleGroup& group, const Rule& rule, Expressions& expressions, int64_t now) {
  RuleCheck out{group.name, rule.name, rule.expr, "", ""};
  const auto warn = [&](const char* what, const std::string& why) {
    out.warning += (out.warning.empty() ? "" : " ") +
                   as_sentence(fmt::format("the rule `{}` {}: {}", rule.name, what, why));
  };
  const auto cannot_fire = [&](const std::string& why) {
    if (out.cannot_fire.empty()) out.cannot_fire = as_sentence(why);
    warn(rule.records ? "records nothing" : "cannot fire", why);
  };
  const auto missing = missing_data_for(rule, now - group.query_offset_ms, expressions);
  if (missing) missing->partial ? warn("works only in part", missing->why) : cannot_fire(missing->why);
  const std::string label = changing_label_problem(rule);
  if (!label.empty()) rule.for_ms > 0 ? cannot_fire(label) : warn("fires again and again", label);
  return out;
}

}  // namespace

std::set<std::string> recorded_metrics(const std::vector<RuleGroup>& groups) {
  std::set<std::string> out;
  for (const RuleGroup& group : groups)
    for (const Rule& rule : group.rules)
      if (rule.records) out.insert(rule.name);
  return out;
}

std::vector<RuleCheck> check_rules(const std::vector<RuleGroup>& groups, Expressions& expressions, int64_t now) {
  std::vector<RuleCheck> out;
  for (const RuleGroup& group : groups)
    for (const Rule& rule : group.rules) out.push_back(check_rule(group, rule, expressions, now));
  return out;
}

std::vector<std::string> warnings_of(const std::vector<RuleCheck>& checks) {
  std::vector<std::string> out;
  for (const RuleCheck& check : checks)
    if (!check.warning.empty()) out.push_back(check.warning);
  if (out.size() <= kCheckWarningsMax) return out;
  const size_t more = out.size() - kCheckWarningsMax;
  out.resize(kCheckWarningsMax);
  out.push_back(fmt::format("There are such warnings about {} more of the rules.", more));
  return out;
}

std::string with_end_mark(const std::string& text) { return !text.empty() && text.back() == '?' ? text : text + "."; }

std::string as_sentence(std::string clause) {
  if (clause.empty()) return clause;
  clause.replace(0, 1, ascii_upper(clause.substr(0, 1)));
  return with_end_mark(clause);
}

}  // namespace weir::processor::alert
