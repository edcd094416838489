#pragma once
#include <set>
#include <string>
#include <vector>

#include "processor/monitor/alert/evaluation.h"

namespace weir::processor::alert {

/// What whoever tests or applies a rule is told about it.
struct RuleCheck {
  std::string group, name, expr;
  std::string cannot_fire;  // a sentence; empty if nothing stands in the way
  std::string warning;      // a sentence with the rule's name, also for lesser faults

  template <class V>
  void fields(V& v) {
    v.field("group", group);
    v.field("name", name);
    v.field("expr", expr);
    v.field("cannot_fire", cannot_fire);
    v.field("warning", warning);
  }
};

/// They count as present: a rule that has nothing to record gets a warning of its own.
std::set<std::string> recorded_metrics(const std::vector<RuleGroup>& groups);
/// One for each rule, judged by the series that `expressions` has at `now`.
std::vector<RuleCheck> check_rules(const std::vector<RuleGroup>& groups, Expressions& expressions, int64_t now);
/// The first of their warnings, and how many more there are.
std::vector<std::string> warnings_of(const std::vector<RuleCheck>& checks);

/// Adds a full stop, unless the text ends with a question.
std::string with_end_mark(const std::string& text);
/// The clause with a capital and an end mark; empty if it is empty.
std::string as_sentence(std::string clause);

}  // namespace weir::processor::alert
