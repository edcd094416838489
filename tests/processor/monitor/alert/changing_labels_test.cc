#include "processor/monitor/alert/changing_labels.h"

#include <gtest/gtest.h>

namespace weir::processor::alert {
namespace {

std::string problem_of_label(const char* text, const char* expr = "disk > 80") {
  Rule rule;
  rule.name = "DiskFull";
  rule.expr = expr;
  rule.labels = {{"current", text}};
  return changing_label_problem(rule);
}

TEST(ChangingLabels, ValuesAndTimesAreFound) {
  for (const char* text : {"{{ $value }}", "at {{ .Value | humanize }}", R"({{ printf "%.0f" $value }})", "{{ now }}",
                           R"({{ query "load" | first | value }})", "{{ $v := $value }}{{ $v }}"})
    EXPECT_TRUE(problem_of_label(text).starts_with("its label `current` prints a value that changes")) << text;
}

TEST(ChangingLabels, SteadyTextsAreNot) {
  for (const char* text : {"$value", "{{ $labels.value }}", "{{ if gt $value 90.0 }}critical{{ else }}warning{{ end }}",
                           R"({{ query "info" | first | label "team" }})"})
    EXPECT_EQ(problem_of_label(text), "") << text;
  EXPECT_EQ(problem_of_label("{{ $value }}", "up == 0"), "");
  EXPECT_EQ(problem_of_label("{{ $value }}", "absent(up)"), "");
}

}  // namespace
}  // namespace weir::processor::alert
