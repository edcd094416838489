#include "tools/cli/health/own_problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/text/json_writer.h"

namespace weir::cli {
namespace {

using service::Severity;

service::ProblemView problem_of(const char* kind, const char* subject, Severity severity) {
  return {
      .kind = kind, .severity = severity, .subject = subject, .since_ms = 1, .message = std::string(kind) + " here."};
}

Diagnosis parsed(const service::DiagnosisView& view) { return *parse_diagnosis(JsonWriter().value(view).take()); }

TEST(OwnProblems, JoinTheDocumentInOrder) {
  const service::DiagnosisView view{{problem_of("a", "1", Severity::warning), problem_of("b", "1", Severity::info)},
                                    {{.id = "a", .effect = "e", .headline = "Effect of a.", .causes = {0}}}};
  const auto all = with_own_problems(parsed(view), {problem_of("own", "2", Severity::critical)}, "Effect of own.");
  ASSERT_TRUE(all.ok());
  EXPECT_EQ(all->status, "critical");
  ASSERT_EQ(all->incidents.size(), 2U);
  for (const Diagnosis::Incident& incident : all->incidents)
    EXPECT_EQ(all->problems.at(static_cast<size_t>(incident.causes.at(0))).kind, incident.id);
  EXPECT_THAT(problems_text(*all), testing::StartsWith("critical  own here.\n          Effect: Effect of own.\n"));
  EXPECT_THAT(problems_text(*all), testing::HasSubstr("Mute:   weir health mute own 2"));
}

TEST(OwnProblems, AreMutedByTheClustersMutes) {
  const Diagnosis of_node = parsed({.mutes = {{"own", "2"}, {"absent", "-x y"}}});
  const auto with = [&](const char* subject, Severity severity) {
    return *with_own_problems(of_node, {problem_of("own", subject, severity)}, "Effect.");
  };
  EXPECT_EQ(with("3", Severity::warning).status, "warning");
  EXPECT_EQ(with("2", Severity::critical).status, "critical");
  const Diagnosis muted = with("2", Severity::warning);
  EXPECT_EQ(muted.status, "ok");
  EXPECT_TRUE(muted.incidents.empty());
  EXPECT_THAT(problems_text(muted), testing::StartsWith("muted     own here."));
  EXPECT_THAT(problems_text(muted), testing::HasSubstr(" -- '-x y'"));
}

}  // namespace
}  // namespace weir::cli
