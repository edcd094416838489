#include "processor/monitor/alerting/routes/rule_advice.h"

#include <algorithm>

#include <fmt/format.h>

#include "processor/monitor/promql/differences.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kAdviceMax = 100;

std::vector<promql::Difference> differences_in(const std::string& expr, const SeriesSource* source, int64_t now) {
  const auto query = promql::Query::parse(expr);
  return query ? promql::known_differences(*query, source, now) : std::vector<promql::Difference>();
}

bool is_lasting(const promql::Difference& d) { return d.certainty == promql::Difference::Certainty::always; }

}  // namespace

std::string lasting_differences(const std::string& expr) {
  std::string out;
  for (const promql::Difference& d : differences_in(expr, nullptr, 0))
    if (is_lasting(d)) out += (out.empty() ? "" : "; ") + d.text;
  return out;
}

std::vector<std::string> rule_advice(const std::vector<RuleGroup>& groups, const SeriesSource* source, int64_t now,
                                     bool with_lasting) {
  std::vector<std::string> out;
  const auto advise = [&](const std::string& rule, const std::string& expr) {
    for (const promql::Difference& d : differences_in(expr, source, now)) {
      std::string text = fmt::format("The rule `{}` may never match: {}", rule, d.text);
      if ((with_lasting || !is_lasting(d)) && std::ranges::count(out, text) == 0) out.push_back(std::move(text));
    }
  };
  for (const RuleGroup& group : groups) {
    for (const Rule& rule : group.rules) {
      if (out.size() >= kAdviceMax) {
        out.push_back(fmt::format("The rules from `{}` on were not checked for such differences.", rule.name));
        return out;
      }
      for (const std::string& expr : rule.expressions()) advise(rule.name, expr);
    }
  }
  return out;
}

}  // namespace weir::processor::alert
