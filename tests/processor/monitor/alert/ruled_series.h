#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/util/check.h"
#include "processor/monitor/alerting/desk/alert_desk.h"
#include "processor/monitor/alerting/desk/promql_expressions.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::alert {

/// A rule file over series, with a receiver that has Alertmanager's default timing. Leaders come and go.
class RuledSeries {
 public:
  struct Message {
    int64_t time_ms;
    Notification::Item item;
    std::string receiver;
  };

  RuledSeries(const std::string& rules, int64_t now) {
    store.advance(now);
    expressions_.read_from(store);
    fail_over(now);
    request({.notifications = "{route: {receiver: r, group_by: [alertname]}, receivers: [{name: r, webhook_configs: "
                              "[{url: 'http://127.0.0.1:9/'}]}]}"},
            now);
    request({.apply = "rules", .text = rules}, now);
  }

  void request(const AlertRequest& request, int64_t now) {
    Result<AlertDesk::Decision> decision = desk->request(request, now);
    CHECK(decision.ok(), "a request of the test is refused", decision ? "" : decision.error().message());
    carry_out(*decision, now);
  }

  /// The next leader knows only the log, less the records whose keys begin with `forgotten`.
  void fail_over(int64_t now, const std::string& forgotten = "none/") {
    desk = std::make_unique<AlertDesk>(monitor::PromqlExpressions::check, RuleOptions{.external_url = "http://weir"});
    for (const auto& [key, value] : log_)
      if (!key.starts_with(forgotten)) CHECK(desk->replay({key, value}).ok(), "a record cannot be replayed", key);
    carry_out(desk->take_over(now), now);
  }

  void work(int64_t now) {
    store.advance(now);
    while (desk->next_evaluation_ms() <= now) carry_out(desk->evaluate(now, expressions_), now);
    carry_out(desk->notifier().tick(now), now);
  }

  SeriesStore store{{}};
  std::unique_ptr<AlertDesk> desk;
  std::vector<Message> messages;

 private:
  void carry_out(const AlertDesk::Decision& decision, int64_t now) {
    for (const AlertRecord& record : decision.records) log_[record.key] = record.value;
    for (const Notification& sent : decision.notifications) {
      for (const Notification::Item& item : sent.alerts) messages.push_back({now, item, sent.receiver});
      carry_out(desk->notifier().finished({sent.channel, sent.id}, now), now);
    }
  }

  monitor::PromqlExpressions expressions_;
  std::map<std::string, std::optional<std::string>> log_;
};

}  // namespace weir::processor::alert
