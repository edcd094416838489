#pragma once
#include <string>

#include "base/service/routes.h"
#include "web/live/views.h"

namespace weir::web {

/// The alerts of weir_web_demo: one that fires once it is told to, one that is pending, one that is over, and a rule
/// that cannot be evaluated.
class DemoAlerts {
 public:
  bool none = false;
  bool fires = false;

  Reply answer(const Request& call, int64_t now) {
    if (call.method == "POST" && call.path.ends_with("/silences")) silenced_ = true;
    if (call.method == "DELETE") silenced_ = false;
    if (call.path.starts_with("/v1/alerts/test/")) return {200, tested(now)};
    if (call.path == "/v1/alerts/rules") return {200, R"({"files":[{"name":"shop","text":"groups: []"}]})"};
    if (call.method != "GET") return {200, R"({"ok":true})"};
    if (call.path == "/api/v1/rules") return {200, none ? R"({"data":{"groups":[]}})" : kRules};
    if (call.path == "/v1/alerts/silences") return {200, silences(now)};
    if (call.path.starts_with("/v1/alerts/bands/")) return {200, bands(now)};
    return {200, none ? R"({"alerts":[],"pending":[],"ended":[],"dropped":0})" : alerts(now)};
  }

  /// Without the rule that cannot be evaluated, so that the demo can be healthy.
  std::vector<Finding> findings() const {
    if (!fires || silenced_) return {};
    return {{"alert_firing", "ErrorsHigh", "payments fails 8.2% of its requests", Severity::critical}};
  }

 private:
  static constexpr const char* kRules =
      R"j({"data":{"groups":[{"name":"shop","file":"rules","interval":5,"rules":[
{"type":"alerting","name":"ErrorsHigh","query":"service_metrics_error_rate > 0.05","health":"ok","state":"inactive","duration":0,
 "labels":{"severity":"critical"},"id":"1","compares":"service_metrics_error_rate","sign":">","threshold":0.05,
 "alerts":[{"labels":{"alertname":"ErrorsHigh","service":"payments","severity":"critical"},"value":"8.2e-02"}]},
{"type":"alerting","name":"QueueGrows","query":"queue_length > 100","health":"ok","state":"pending","duration":600,
 "alerts":[{"labels":{"alertname":"QueueGrows","severity":"warning"},"value":"3.12e+02"}]},
{"type":"alerting","name":"ResponseOdd","query":"service_metrics_avg_ms","health":"ok","state":"inactive","duration":0,
 "id":"2","compares":"service_metrics_avg_ms","alerts":[]},
{"type":"alerting","name":"Slow","query":"p95_ms / on() requests > 2","health":"err",
 "lastError":"several series on the right side of `/` match {}","state":"inactive","duration":0,"alerts":[]},
{"type":"recording","name":"shop:errors:max","query":"max(error_rate)","health":"ok"}]}]}})j";

  std::string alerts(int64_t now) const {
    const std::string begin = std::to_string(now - 90'000), end = std::to_string(now - 60'000);
    const std::string ended = R"({"fingerprint":"1","state":"resolved","labels":{"alertname":"DiskFull","host":"db-1",)"
                              R"("severity":"warning"},"annotations":{},"starts_ms":)" +
                              begin + R"(,"ends_ms":)" + end +
                              R"(,"receivers":["team"],"silenced_by":[],"inhibited_by":[],"acknowledged_by":"",)"
                              R"("flapping":false,"why":"sent to `team`"})";
    std::string list;
    if (fires)
      list = R"({"fingerprint":"2","state":"firing","labels":{"alertname":"ErrorsHigh","service":"payments",)"
             R"("severity":"critical"},"annotations":{"summary":"payments fails 8.2% of its requests",)"
             R"("runbook_url":"https://example.com/errors"},"starts_ms":)" +
             begin + R"(,"ends_ms":null,"receivers":["team"],"silenced_by":[)" + (silenced_ ? R"("s1")" : "") +
             R"(],"inhibited_by":[],"acknowledged_by":"","flapping":false,"why":"sent to `team` (slack) 88s ago"})";
    return R"({"alerts":[)" + list +
           R"(],"pending":[{"fingerprint":"3","labels":{"alertname":"QueueGrows","severity":"warning"},)"
           R"("annotations":{"summary":"312 orders are waiting"},"for_ms":600000,"active_ms":)" +
           begin + R"(}],"ended":[)" + ended + R"(],"dropped":0})";
  }
  /// Of the detector's only series.
  static std::string bands(int64_t now) {
    std::string points;
    for (int64_t t = now / 1000 - 900; t <= now / 1000; t += 60)
      points += (points.empty() ? "[" : ",[") + std::to_string(t) + ",20,60]";
    return R"({"bands":[{"labels":{"service":"payments"},"points":[)" + points + "]}]}";
  }
  static std::string tested(int64_t now) {
    return R"({"from_ms":)" + std::to_string(now - 3'600'000) + R"(,"to_ms":)" + std::to_string(now) +
           R"(,"count":1,"alerts":[{"labels":{"alertname":"ErrorsHigh","service":"payments"},"fired_ms":)" +
           std::to_string(now - 600'000) + R"(,"resolved_ms":)" + std::to_string(now - 540'000) +
           R"(}],"problems":[]})";
  }
  std::string silences(int64_t now) const {
    if (!silenced_) return R"({"silences":[]})";
    return R"({"silences":[{"id":"s1","state":"active","matchers":"alertname=\"ErrorsHigh\"","starts_ms":1,"ends_ms":)" +
           std::to_string(now + 7'200'000) + R"(,"created_by":"ann","comment":"being repaired"}]})";
  }

  bool silenced_ = false;
};

}  // namespace weir::web
