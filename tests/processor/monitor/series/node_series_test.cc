#include "processor/monitor/series/node_series.h"

#include <gtest/gtest.h>

namespace weir::processor {
namespace {

class NodeSeries : public ::testing::Test {
 protected:
  static constexpr int64_t kBeginMs = 1'700'000'000'000;
  enum Source : uint8_t { own = 1, others };
  NodeSeries() {
    store.advance(kBeginMs);
    store.name_source(own, "own");
    store.name_source(others, "others");
    begin_round(0, -100);
    add(own, "leads", 0);
    add(others, "statsd", 0);
    add(others, "pushed", -7);
  }

  void add(Source source, const char* name, int64_t ms, double value = 1) {
    store.read_from(source);
    store.append(Labels{{kMetricName, name}, {"node", "3"}}, {kBeginMs + ms, value});
  }
  void begin_round(int64_t ms, double started_s) {
    add(own, "process_start_time_seconds", ms, kBeginMs / 1e3 + started_s);
  }
  std::string current_at(int64_t ms) {
    end_abandoned_series(store, nodes, kBeginMs + ms);
    std::string out;
    for (const std::string name : {"leads", "statsd", "pushed"})
      if (!is_stale(store.last_sample({{kMetricName, name}, {"node", "3"}}, 0, kBeginMs + ms)->value))
        out += name + " ";
    return out;
  }

  SeriesStore store{SeriesLimits()};
  SeriesNodes nodes{{"own", 1000}, {"others", 1000}, {{3, false}}};
};

TEST_F(NodeSeries, EndWhenTheirBrokerIsFencedAndSilent) {
  EXPECT_EQ(current_at(60'000), "leads statsd pushed ");
  nodes.fenced[3] = true;
  EXPECT_EQ(current_at(1500), "leads statsd pushed ");
  EXPECT_EQ(current_at(2500), "pushed ");
}

TEST_F(NodeSeries, OfAControllerEndAfterALongSilence) {
  nodes.fenced.clear();
  EXPECT_EQ(current_at(20'000), "leads statsd pushed ");
  EXPECT_EQ(current_at(31'000), "pushed ");
}

TEST_F(NodeSeries, ContinueIfTheNodeWasOnlyFrozen) {
  nodes.fenced[3] = true;
  EXPECT_EQ(current_at(2500), "pushed ");
  begin_round(9000, -100);
  add(own, kUnchangedSince, 9000, kBeginMs);
  EXPECT_EQ(current_at(9500), "leads pushed ");
}

TEST_F(NodeSeries, EndIfARestartedNodeLacksThem) {
  begin_round(5000, 1);
  EXPECT_EQ(current_at(5500), "pushed ");
}

}  // namespace
}  // namespace weir::processor
