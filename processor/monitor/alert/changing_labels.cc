#include "processor/monitor/alert/changing_labels.h"

#include <re2/re2.h>

#include <array>
#include <set>

#include <fmt/format.h>

#include "processor/monitor/alert/templates.h"

namespace weir::processor::alert {
namespace {

constexpr std::array kTrialValues = {0.013, 0.37, 0.81, 3.1, 17.3, 47.9, 91.7, 230.5, 830.1, 12'345.6, 7.7e6, 1.7e9};
constexpr size_t kChosenTextsMax = 6;
constexpr size_t kTrialStepsMax = 20'000;

/// As in `up == 0` and `absent(up)`.
bool always_has_same_value(const Rule& rule) {
  static const RE2 kSteady(R"((?s)\s*absent\w*\s*\(.*\)\s*|.*==\s*[-+.\d]+\s*)");
  return rule.detector.kind == Detector::Kind::threshold && RE2::FullMatch(rule.expr, kSteady);
}

/// Tries the template out, because a value can reach its text in many ways. `now` is a query, too.
bool prints_changing_text(const Template& text, const Rule& rule) {
  const bool steady = always_has_same_value(rule);
  TemplateContext context;
  context.steps_left = kTrialStepsMax;
  std::set<std::string> results;
  for (const double value : kTrialValues) {
    context.query = [value](const std::string&) -> Result<std::vector<TemplateSample>> {
      return std::vector<TemplateSample>{{{}, value}};
    };
    results.insert(text.render({}, steady ? 1 : value, context));
  }
  return results.size() > kChosenTextsMax;
}

}  // namespace

std::string changing_label_problem(const Rule& rule) {
  if (rule.records) return {};  // its labels are not templates
  for (const Label& label : rule.labels) {
    const Result<Template> text = Template::parse(label.value, rule.name);
    if (!text || text->size() == 0 || !prints_changing_text(*text, rule)) continue;
    return fmt::format(
        "its label `{}` prints a value that changes, and each change begins a new alert{}; move it to `annotations`",
        label.name, rule.for_ms > 0 ? ", which waits for `for` again" : "");
  }
  return {};
}

}  // namespace weir::processor::alert
