#include <gtest/gtest.h>
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/util/rng.h"
#include "processor/monitor/alerting/desk/alert_desk.h"

/// Simulates a cluster that evaluates rules and notifies, with changes of leader at any moment. A run depends on its
/// seed alone. The receivers must be told of each start and each end exactly once, except that a notification may come
/// again with the same id.
namespace weir::processor::alert {
namespace {

constexpr int64_t kEnd = 1'800'000;  // ms of a run
constexpr const char* kRules = R"(
groups:
- name: g
  interval: 5s
  rules:
  - {alert: High, expr: x > 5, for: 10s}
)";
constexpr const char* kNotifications = R"(
route: {receiver: ops, group_by: [host], group_wait: 1s, group_interval: 10s, repeat_interval: 10h}
receivers: [{name: ops, webhook_configs: [{url: "http://127.0.0.1/"}]}]
flapping: {starts: 0}
)";

/// Mistakes that the driver of the decisions, or replaying, could make.
enum class Bug : uint8_t {
  none,
  sends_before_record,  // the notification leaves before its record is committed
  forgets_silences,     // a new leader does not know the silences
  forgets_states,       // a new leader does not know the alerts of the rules
  forgets_outcomes,     // the delivery is not recorded
};

std::string accept(const std::string&) { return {}; }

/// Some hosts whose value is high for some periods.
class Load final : public Expressions {
 public:
  struct Period {
    std::string host;
    int64_t start_ms, end_ms;
  };
  std::vector<Period> high;
  Result<std::vector<Series>> evaluate(const std::string&, Range r) override {
    std::vector<Series> out;
    for (const Period& p : high)
      if (p.start_ms <= r.end_ms && r.end_ms < p.end_ms) out.push_back({{{"host", p.host}}, {{r.end_ms, 9}}});
    return out;
  }
};

class Simulation {
 public:
  Simulation(uint64_t seed, Bug bug) : rng_(seed), bug_(bug) {
    for (char host = 'a'; host < 'a' + 8; ++host) {
      // Long enough for the receiver to be told of each start before its end, in spite of all failures.
      for (int64_t t = 20'000 + time(60'000); t < kEnd - 600'000; t += 400'000 + time(200'000))
        load_.high.push_back({std::string(1, host), t, t + 150'000 + time(100'000)});
    }
    lead();
    ask({.notifications = kNotifications});
    ask({.apply = "rules", .text = kRules});
    ask({.silence = {.id = "s", .matchers = "host=\"a\"", .ends_ms = kEnd}});
    commit(INT64_MAX);
    for (now_ = 1; now_ <= kEnd; now_ += 1000) second();
  }

  /// What went wrong; empty: nothing.
  std::string problem() const {
    std::map<std::string, std::vector<std::string>> expected;
    for (const Load::Period& p : load_.high)
      if (p.host != "a") expected[p.host].insert(expected[p.host].end(), {"start", "end"});
    for (const auto& [host, ends] : received_)
      if (!expected.contains(host)) return host + " is silenced";
    for (const auto& [host, ends] : expected) {
      const auto got = received_.find(host);
      if (got == received_.end() || got->second != ends)
        return fmt::format("the receiver was told of {}: {}", host,
                           got == received_.end() ? "nothing" : fmt::format("{}", fmt::join(got->second, ", ")));
    }
    return {};
  }
  int failovers() const { return failovers_; }

 private:
  struct Write {
    AlertDesk::Decision decision;
    int64_t commit_ms;
  };
  struct Delivery {
    Notification notification;
    int64_t done_ms;
  };

  int64_t time(int64_t below) { return static_cast<int64_t>(rng_.below(static_cast<uint64_t>(below))); }

  void second() {
    if (rng_.chance(1, 60)) lead();
    if (rng_.chance(1, 200)) now_ += 20'000;  // nobody leads for a while
    while (desk_->next_evaluation_ms() <= now_) write(desk_->evaluate(now_, load_));
    write(desk_->notifier().tick(now_));
    deliver();
    commit(now_);
  }

  void ask(const AlertRequest& request) {
    auto decision = desk_->request(request, 1);
    ASSERT_TRUE(decision) << decision.error().message();
    write(std::move(*decision));
  }

  void write(AlertDesk::Decision decision) {
    if (bug_ == Bug::sends_before_record) send(std::exchange(decision.notifications, {}));
    writes_.push_back({std::move(decision), now_ + time(3000)});
  }

  /// Writes are committed in order, after up to three seconds.
  void commit(int64_t up_to_ms) {
    while (!writes_.empty() && writes_.front().commit_ms <= up_to_ms) {
      for (const AlertRecord& r : writes_.front().decision.records) log_[r.key] = r.value;
      send(std::move(writes_.front().decision.notifications));
      writes_.erase(writes_.begin());
    }
  }

  void send(std::vector<Notification> all) {
    for (Notification& n : all) deliveries_.push_back({std::move(n), now_ + time(4000)});
  }

  void deliver() {
    for (Delivery& d : std::exchange(deliveries_, {})) {
      if (d.done_ms > now_) {
        deliveries_.push_back(std::move(d));
        continue;
      }
      const Notification& n = d.notification;
      const bool refused = rng_.chance(1, 10);
      if (!refused && ids_.insert(n.id).second)
        for (const auto& [alert, resolved] : n.alerts)
          received_[std::string(label_value(alert.labels, "host"))].push_back(resolved ? "end" : "start");
      if (bug_ != Bug::forgets_outcomes)
        write(desk_->notifier().finished({n.channel, n.id, refused ? "it answered 503" : ""}, now_));
    }
  }

  /// Another node takes over. Of the last writes it finds those that were committed, and no result of what is under
  /// way.
  void lead() {
    ++failovers_;
    for (size_t survive = writes_.empty() ? 0 : rng_.below(writes_.size() + 1); survive > 0; --survive) {
      for (const AlertRecord& r : writes_.front().decision.records) log_[r.key] = r.value;
      writes_.erase(writes_.begin());
    }
    writes_.clear();
    // A request may reach its receiver although its sender is gone.
    for (const Delivery& d : std::exchange(deliveries_, {}))
      if (rng_.chance(1, 2) && ids_.insert(d.notification.id).second)
        for (const auto& [alert, resolved] : d.notification.alerts)
          received_[std::string(label_value(alert.labels, "host"))].push_back(resolved ? "end" : "start");
    desk_ = std::make_unique<AlertDesk>(accept);
    for (const auto& [key, value] : log_) {
      if (bug_ == Bug::forgets_silences && key.starts_with("silence/")) continue;
      if (bug_ == Bug::forgets_states && key.starts_with("state/")) continue;
      EXPECT_TRUE(desk_->replay({key, value}));
    }
    write(desk_->take_over(now_));
  }

  SplitMix64 rng_;
  const Bug bug_;
  Load load_;
  std::unique_ptr<AlertDesk> desk_;
  std::map<std::string, std::optional<std::string>> log_;  // compacted
  std::vector<Write> writes_;
  std::vector<Delivery> deliveries_;
  std::set<std::string> ids_;                                 // that the receiver knows
  std::map<std::string, std::vector<std::string>> received_;  // by host: whether it was an end
  int64_t now_ = 1;
  int failovers_ = 0;
};

TEST(AlertFailover, LosesAndRepeatsNothing) {
  int failovers = 0;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Simulation run(seed, Bug::none);
    EXPECT_EQ(run.problem(), "") << "seed " << seed;
    failovers += run.failovers();
  }
  EXPECT_GT(failovers, 2000);
}

TEST(AlertFailover, FindsDeliberateBugs) {
  for (Bug bug : {Bug::sends_before_record, Bug::forgets_silences, Bug::forgets_states, Bug::forgets_outcomes}) {
    uint64_t seed = 1;
    while (seed <= 100 && Simulation(seed, bug).problem().empty()) ++seed;
    EXPECT_LE(seed, 100u) << "bug " << static_cast<int>(bug) << " was not found";
  }
}

}  // namespace
}  // namespace weir::processor::alert
