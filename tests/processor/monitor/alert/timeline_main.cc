// weir_alert_timeline CONFIG: reads events, one JSON object a line with `at_ms`, and prints what receivers get, as
// "MILLISECONDS RECEIVER BODY". Time is that of the events; every notification arrives at once.
#include <cstdio>
#include <fstream>
#include <iostream>
#include <sstream>

#include <fmt/format.h>

#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/channels/channels.h"
#include "processor/monitor/notify/notifier.h"

namespace {

using namespace weir;
using namespace weir::processor::alert;
using processor::Labels;

struct Event {
  int64_t at_ms = 0;
  Labels labels, annotations;  // an alert
  bool resolved = false;
  std::string silence, matchers;  // or a silence that starts, or without matchers ends
  template <class V>
  void fields(V& v) {
    v.field("at_ms", at_ms);
    v.field("labels", labels);
    v.field("annotations", annotations);
    v.field("resolved", resolved);
    v.field("silence", silence);
    v.field("matchers", matchers);
  }
};

void print(Notifier& notifier, Notifier::Decision decision, int64_t now) {
  for (const Notification& n : decision.notifications) {
    auto setting = [&n](const std::string& name) -> Result<std::string> {
      auto it = n.settings.settings.find(name);
      return it == n.settings.settings.end() ? "" : it->second;
    };
    auto request = channel_request(n, "http://alerts.example", setting, now);
    if (request) fmt::print("{} {} {}", now, n.receiver, request->body);
    print(notifier, notifier.finished({n.channel, n.id, ""}, now), now);
  }
}

Notifier::Decision apply(Notifier& notifier, const Event& e) {
  if (!e.silence.empty()) {
    auto d = e.matchers.empty() ? notifier.expire_silence(e.silence, e.at_ms)
                                : notifier.silence({e.silence, e.matchers, e.at_ms, INT64_MAX, "test", ""}, e.at_ms);
    return d ? *d : Notifier::Decision();
  }
  Alert a;
  a.labels = e.labels;
  a.annotations = e.annotations;
  a.starts_ms = e.at_ms;
  if (e.resolved) a.ends_ms = e.at_ms;
  return notifier.receive({a}, e.at_ms);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  std::stringstream config;
  config << std::ifstream(argv[1]).rdbuf();
  Notifier notifier;
  auto configured = notifier.configure(config.str(), 1);
  if (!configured) {
    fmt::print(stderr, "{}\n", configured.error().detail);
    return 1;
  }
  auto run_to = [&notifier](int64_t time) {
    while (notifier.next_ms() <= time) {
      const int64_t now = notifier.next_ms();
      print(notifier, notifier.tick(now), now);
    }
  };
  int64_t end = 0;
  for (std::string line; std::getline(std::cin, line);) {
    Event e;
    if (!from_json(line, e)) return 1;
    run_to(e.at_ms);
    print(notifier, apply(notifier, e), e.at_ms);
    end = e.at_ms;
  }
  run_to(end);  // the last event only says how long to watch
  return 0;
}
