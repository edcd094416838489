#include "processor/monitor/promql/differences.h"

#include <gtest/gtest.h>

#include "tests/promql/series_list.h"

namespace weir::processor::promql {
namespace {

std::vector<Difference> differences_of(const char* query) {
  SeriesList list;
  for (const char* bound : {"1", "2.0", "1e+05"}) list.add({{kMetricName, "wait_bucket"}, {"le", bound}}, {1}, 1);
  list.add({{kMetricName, "gc"}, {"quantile", "1"}}, {1}, 1);
  list.add({{kMetricName, "sent_total"}, {"job", "shop"}}, {1}, 1);
  list.add({{kMetricName, "target_info"}, {"job", "shop"}, {"rack", "a"}}, {1}, 1);
  list.add({{kMetricName, "prometheus_ready"}, {"service_name", "a"}}, {1}, 1);
  return known_differences(*Query::parse(query), &list, 0);
}

TEST(KnownDifferences, SayWhatToWriteInstead) {
  using enum Difference::Certainty;
  const std::tuple<const char*, Difference::Certainty, const char*> cases[] = {
      {R"({"file.age"} > 5)", always, "`file_age`"},
      {R"(gc{"a-b"!="c"})", always, "`a_b`"},
      {R"(gc / on ("a.b") gc)", always, "`a_b`"},
      {R"(label_join(gc, "x", "", "a.b"))", always, "`a_b`"},
      {R"({"file.age"} or file_age)", observed, "`file_age`"},
      {R"({__name__=~"file\\..+"})", observed, "stored as `_`"},
      {"histogram_count(unseen)", always, "NAME_count"},
      {"rate(wait[5m])", observed, "`wait_bucket`"},
      {"histogram_quantile(0.9, sum(rate(unseen[5m])))", possible, "`unseen_bucket`"},
      {R"(wait_bucket{le="1.0"})", observed, R"(`le="1"`)"},
      {R"(wait_bucket{le="2"})", observed, R"(`le="2.0"`)"},
      {R"(wait_bucket{le=~"100000\\.0"})", observed, "1e+05"},
      {R"(gc{quantile="1.0"})", observed, R"(`quantile="1"`)"},
      {R"(unseen_bucket{le="5.0"})", possible, R"(`le="5"`)"},
      {R"(sent_total{rack="a"})", observed, "group_left (rack)"},
      {"sum by (rack) (sent_total)", observed, "group_left (rack)"},
      {R"(sent_total{service_name="shop"})", observed, "use `job`"},
      {R"(unseen{k8s_pod_name=~".+"})", possible, "target_info"},
      {R"(gc{__type__="summary"})", observed, "leave it out"},
      {"sent_packets_total", possible, "`sent_total`"},
      {"prometheus_tsdb_head_series", possible, "does not write"},
      {"rate(gc[30s:])", possible, "name a step"},
  };
  for (const auto& [query, certainty, advice] : cases) {
    const std::vector<Difference> found = differences_of(query);
    ASSERT_EQ(found.size(), 1u) << query;
    EXPECT_EQ(found[0].certainty, certainty) << query;
    EXPECT_NE(found[0].text.find(advice), std::string::npos) << found[0].text;
  }
}

TEST(KnownDifferences, LeaveOtherQueriesAlone) {
  for (const char* query :
       {"unseen > 1", R"({"温度", "城市"="a.b"})", R"(wait_bucket{le="2.0"})", R"(wait_bucket{le="7"})",
        R"(unseen_bucket{le=~"1|1\\.0"})", "histogram_quantile(scalar(unseen), job:wait:rate5m)",
        R"(prometheus_ready{service_name="b"})", R"(gc{rack="a"})", R"(unseen{host_name!="a"})",
        "sum by (rack) (sent_total * on (job) group_left (rack) target_info)",
        R"(sum by ("a.b") (label_replace(gc, "a.b", "c", "", "")))"})
    for (const Difference& d : differences_of(query)) ADD_FAILURE() << query << ": " << d.text;
}

}  // namespace
}  // namespace weir::processor::promql
