#pragma once
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "processor/monitor/series/series.h"

namespace weir::processor::alert {

/// How the values of a rule's expression become alerts. Detectors compare a value with the history of its series, which
/// they read again for each evaluation. So they have no state, and the same samples always give the same verdict.
struct Detector {
  enum class Kind : uint8_t {
    threshold,  // each series of the result is an alert, as in Prometheus
    absent,     // a series that existed within the last day has had no sample for `over_ms`
    change,     // the value differs from the one `over_ms` earlier by the ratio `limit`
    ewma,       // it is more than `limit` standard deviations from the moving average of the last `over_ms`
    robust_z,   // the same with median and median deviation, which outliers do not move
    seasonal,   // the same, compared with the same time of the last four periods of `over_ms`
  };
  enum class Side : uint8_t { both, above, below };
  Kind kind = Kind::threshold;
  int64_t over_ms = 0;
  double limit = 0;
  Side side = Side::both;
};

/// Counts below `least` keep an alert from starting: one error in one request is not an incident.
struct MinCount {
  std::string expr;
  double least = 0;
};

/// The samples that a rule compares are the windows of a job, each at its end. See WindowJudge.
struct RuleWindows {
  int64_t length_ms = 0;
  int64_t delay_ms = 0;        // how long after its end a window usually arrives
  int64_t empty_up_to_ms = 0;  // a gap of up to this length between two windows counts as a window with the value 0

  /// For how long a window tells the present state: at least as long as any other sample does.
  int64_t lasts_ms() const { return std::max<int64_t>(length_ms + delay_ms, 300'000); }
};

/// A rule of a Prometheus rule file, with our extensions.
struct Rule {
  std::string name;  // of the alert, or of the recorded metric
  bool records = false;
  std::string expr;
  /// Keeps an active alert from ending, so that it does not flap around one threshold. Empty: `expr` does.
  std::string hold_expr;
  /// What `expr` compares with a number, if that is all it does. It tells whether an alert ended because its value
  /// changed or because there were no more samples.
  std::string compared_expr;
  std::string sign;      // of that comparison: ">"
  double threshold = 0;  // the number
  std::optional<MinCount> min_count;
  Detector detector;
  std::optional<RuleWindows> windows;
  int64_t for_ms = 0;
  int64_t keep_firing_for_ms = 0;
  /// With those of its group; templates, unless it records. An empty value removes that label of the series.
  Labels labels;
  Labels annotations;  // templates

  /// Whether `value` meets that comparison.
  bool holds_for(double value) const {
    if (sign == "==" || sign == "!=") return (value == threshold) == (sign == "==");
    return (sign[0] == '<' ? value < threshold : value > threshold) || (sign.size() == 2 && value == threshold);
  }
  std::vector<std::string> expressions() const {
    std::vector<std::string> all = {expr};
    if (!hold_expr.empty()) all.push_back(hold_expr);
    if (min_count) all.push_back(min_count->expr);
    return all;
  }
};

/// What `global` of a prometheus.yml says about rules.
struct RuleDefaults {
  int64_t interval_ms = 0;  // 0: it has none
  Labels external_labels{};
};

inline constexpr int64_t kIntervalMsMin = 100;

struct RuleGroup {
  std::string name;
  int64_t interval_ms = 0;      // 0: the node's default
  int64_t alerts_max = 0;       // `limit`: alerts, or recorded series, of each rule; 0: the general limit
  int64_t query_offset_ms = 0;  // the rules read the samples of this long ago
  std::vector<Rule> rules;
};

}  // namespace weir::processor::alert
