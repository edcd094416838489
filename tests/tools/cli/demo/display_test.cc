#include "tools/cli/demo/display.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::cli::demo {
namespace {

TEST(DemoDisplay, AResolvedAlertDoesNotRepeatItsValue) {
  const std::string alert = R"("labels":{"alertname":"ErrorRateHigh","service":"payment","severity":"critical"},)"
                            R"("annotations":{"summary":"payment fails 40%"}})";
  EXPECT_THAT(
      alert_lines(R"({"alerts":[{"status":"firing",)" + alert + R"(,{"status":"resolved",)" + alert + "]}"),
      testing::ElementsAre("CRITICAL firing: payment fails 40%", "CRITICAL resolved: ErrorRateHigh for payment"));
}

TEST(DemoDisplay, KeepsControlCharactersFromTheTerminal) {
  EXPECT_THAT(alert_lines(R"({"alerts":[{"status":"firing","labels":{"alertname":"a\u001b[2J\nb"}}]})"),
              testing::ElementsAre("ALERT firing: a [2J b"));
  EXPECT_THAT(alert_lines("not JSON"), testing::IsEmpty());
}

TEST(DemoDisplay, IndentsTheCurrentMetrics) {
  const std::string dashboard = R"({"current_metrics":{"a:\"{,\\":1.5,"b":[2]},"trends":{}})";
  EXPECT_EQ(current_metrics(dashboard), "{\n  \"a:\\\"{,\\\\\": 1.5,\n  \"b\": [\n    2\n  ]\n}");
  for (size_t size = 0; size <= dashboard.find("},\"trends"); ++size)
    EXPECT_EQ(current_metrics(dashboard.substr(0, size)), "") << size;
  EXPECT_EQ(current_metrics(R"({"current_metrics":{},"trends":{}})"), "");
}

}  // namespace
}  // namespace weir::cli::demo
