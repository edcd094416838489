#include "tools/loadgen/traffic.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "tools/cli/embedded.h"

namespace weir::loadgen {
namespace {

/// The number that follows `before` in the demo's rule.
double number_in_rule(const std::string& before) {
  const std::string rules = cli::kDemoRules;
  return std::stod(rules.substr(rules.find(before) + before.size()));
}

/// By service and by the start of each 2 s window, as examples/monitoring.sql computes them.
std::map<std::string_view, std::map<int, double>> error_rates(const TrafficOptions& options, double seconds) {
  struct Counts {
    double requests = 0, errors = 0;
  };
  std::map<std::pair<std::string_view, int>, Counts> windows;
  Traffic traffic(options);
  for (Request r = traffic.next(); r.at_s < seconds; r = traffic.next()) {
    Counts& counts = windows[{r.service, static_cast<int>(r.at_s / 2) * 2}];
    counts.requests += 1;
    counts.errors += r.status >= 400 ? 1 : 0;
  }
  std::map<std::string_view, std::map<int, double>> rates;
  for (const auto& [key, counts] : windows) rates[key.first][key.second] = counts.errors / counts.requests;
  return rates;
}

// The rule must hold for 4 s, so a single window above the threshold does not fire it.
TEST(Traffic, NeverFiresTheRuleByChance) {
  ASSERT_GT(number_in_rule("for: "), 2);
  const double threshold = number_in_rule("error_rate > ");
  for (const double rate : {20, 170, 500}) {
    size_t with_errors = 0;
    for (const auto& [service, windows] : error_rates({.rate = rate}, 600)) {
      for (const auto& [start, error_rate] : windows) {
        with_errors += error_rate > 0 ? 1 : 0;
        if (error_rate <= threshold || start == 598) continue;
        EXPECT_LE(windows.at(start + 2), threshold) << service << " at " << start << " s, rate " << rate;
      }
    }
    EXPECT_EQ(with_errors > 0, rate > 20);
  }
}

TEST(Traffic, TheAnnouncedFailureFiresOnceAndEnds) {
  const double threshold = number_in_rule("error_rate > "), clear = number_in_rule("clear: ");
  const auto payment = error_rates({.failing = "payment", .fail_at_s = 60}, 100).at("payment");
  for (int start = 0; start < 60; start += 2) EXPECT_LE(payment.at(start), threshold) << start;
  for (int start = 60; start < 90; start += 2) EXPECT_GT(payment.at(start), start < 68 ? threshold : clear) << start;
  EXPECT_LE(payment.at(92), clear);
}

TEST(Traffic, NoServiceIsSlowUnlessItWasAskedToFail) {
  // Holds the sum and the count for each 5 s.
  std::map<std::pair<std::string_view, int>, std::pair<double, double>> windows;
  Traffic traffic({});
  for (Request r = traffic.next(); r.at_s < 600; r = traffic.next()) {
    auto& [sum, count] = windows[{r.service, static_cast<int>(r.at_s / 5)}];
    sum += static_cast<double>(r.duration_ms);
    ++count;
  }
  const auto mean = [](const auto& window) { return window.first / window.second; };
  for (const auto& [key, window] : windows) EXPECT_LT(mean(window), 2 * mean(windows.at({key.first, 0}))) << key.first;
}

TEST(Traffic, KeepsItsRateOverADay) {
  Traffic traffic({.rate = 100, .day_s = 60});
  int count = 0;
  while (traffic.next().at_s < 60) ++count;
  EXPECT_NEAR(count, 6000, 10);
}

TEST(Traffic, WritesTheFieldsThatTheExamplesRead) {
  const Request request{.service = "cart", .endpoint = "/cart", .status = 503, .duration_ms = 12, .user = 7};
  EXPECT_EQ(request.json(1000),
            R"({"ts":1000,"service":"cart","endpoint":"/cart","status":503,"duration_ms":12,"user":"u00007"})");
}

}  // namespace
}  // namespace weir::loadgen
