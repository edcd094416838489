#include "processor/monitor/promql/api.h"

#include <gtest/gtest.h>

#include "tests/promql/series_list.h"

namespace weir::processor::promql {
namespace {

const SeriesList& source() {
  static const SeriesList list = [] {
    SeriesList l;
    l.add({{kMetricName, "up"}, {"job", "api"}}, {1, 0}, 60'000);
    l.add({{kMetricName, "up"}, {"job", "web"}}, {1, 1}, 60'000);
    l.add({{kMetricName, "load"}, {"host", "a"}}, {0.5}, 60'000);
    return l;
  }();
  return list;
}

std::string get(const std::string& path, std::vector<std::pair<std::string, std::string>> parameters = {}) {
  auto json = respond({path, std::move(parameters)}, source(), 60'000);
  return json ? *json : json.error().detail;
}

TEST(PromqlApi, LabelsOutsideAsciiAreNamedAsTheyAreOrEscaped) {
  SeriesList list;
  list.add({{kMetricName, "温度"}, {"a_b.城", "x"}}, {1}, 1000);
  const auto values = [&](const std::string& name) {
    return *respond({"label/" + name + "/values", {{"match[]", R"({"温度"})"}}}, list, 0);
  };
  for (const char* name : {"a_b.城", "U__a__b_2e__57CE_"}) EXPECT_EQ(values(name), R"(["x"])") << name;
  for (const char* name : {"U__a_", "U__a_2e", "U__a_fffffffff_", "U__a_x_"}) EXPECT_EQ(values(name), "[]") << name;
}

TEST(PromqlApi, TheParameterTimeoutOnlyShortensTheLimit) {
  EXPECT_EQ(*timeout_of({"query", {}}, 30'000), 30'000);
  EXPECT_EQ(*timeout_of({"query", {{"timeout", "0.25"}}}, 30'000), 250);
  EXPECT_EQ(*timeout_of({"query", {{"timeout", "2m"}}}, 30'000), 30'000);
  EXPECT_EQ(timeout_of({"query", {{"timeout", "soon"}}}, 30'000).code(), ErrorCode::invalid_argument);
}

TEST(PromqlApi, QueriesAtOneTimeOrNow) {
  EXPECT_EQ(get("query", {{"query", "1+1"}}), R"({"resultType":"scalar","result":[60,"2"]})");
  const std::string at_0 = R"({"resultType":"vector","result":[{"metric":{"job":"api"},"value":[0.500,"1"]}]})";
  EXPECT_EQ(get("query", {{"query", "sum by (job) (up{job=\"api\"})"}, {"time", "0.5"}}), at_0);
  EXPECT_EQ(get("query", {{"query", "sum by (job) (up{job=\"api\"})"}, {"time", "1970-01-01T01:00:00.5+01:00"}}), at_0);
  EXPECT_EQ(
      get("query", {{"query", "1"}, {"time", "noon"}}),
      "invalid parameter \"time\": `noon` is neither a number of seconds nor a time such as 2026-01-31T12:00:00Z");
  EXPECT_EQ(get("query", {{"query", "up{"}}),
            "invalid parameter \"query\": 1:4: expected the name of a label or `}`, found the end of the query");
}

TEST(PromqlApi, QueriesOverARange) {
  const std::string both = R"({"resultType":"matrix","result":[{"metric":{},"values":[[0,"2"],[60,"1"]]}]})";
  EXPECT_EQ(get("query_range", {{"query", "sum(up)"}, {"start", "0"}, {"end", "60"}, {"step", "60"}}), both);
  EXPECT_EQ(get("query_range", {{"query", "sum(up)"}, {"start", "0"}, {"end", "60"}, {"step", "1m"}}), both);
  EXPECT_EQ(get("query_range", {{"query", "up"}, {"start", "0"}, {"end", "60"}, {"step", "0"}}),
            "invalid parameter \"step\": expected seconds above 0 or a duration such as 5m, found `0`");
  EXPECT_EQ(get("query_range", {{"query", "up"}, {"start", "60"}, {"end", "0"}, {"step", "1"}}),
            "invalid parameter \"end\": it is before the start");
  EXPECT_EQ(
      get("query_range", {{"query", "up"}, {"start", "0"}, {"end", "11001"}, {"step", "1"}}),
      "invalid parameter \"step\": a range query gives at most 11,000 points of each series; take a longer step or a "
      "shorter time");
  EXPECT_EQ(get("query_range", {{"query", "up"}, {"start", "0"}}), "invalid parameter \"end\": it is missing");
}

TEST(PromqlApi, AShortQueryNeedsNoTimes) {
  const std::string path(kShortQuery);
  EXPECT_EQ(get(path, {{"query", "sum(up)"}}), get("query", {{"query", "sum(up)"}}));
  const std::string minute = get("query_range", {{"query", "up"}, {"start", "0"}, {"end", "60"}, {"step", "1"}});
  EXPECT_EQ(get(path, {{"query", "up"}, {"range", "1m"}}), minute);
  EXPECT_EQ(get(path, {{"query", "up"}, {"start", "0"}}), minute);
  EXPECT_EQ(get(path, {{"query", "sum(up)"}, {"range", "30"}, {"end", "60"}, {"step", "30s"}}),
            R"({"resultType":"matrix","result":[{"metric":{},"values":[[30,"2"],[60,"1"]]}]})");
  EXPECT_EQ(get(path, {{"query", "up"}, {"range", "long"}}),
            "invalid parameter \"range\": expected seconds above 0 or a duration such as 5m, found `long`");
}

TEST(PromqlApi, ListsSeriesAndLabels) {
  EXPECT_EQ(get("series", {{"match[]", "up{job=\"web\"}"}, {"match[]", "load"}}),
            R"([{"__name__":"load","host":"a"},{"__name__":"up","job":"web"}])");
  EXPECT_EQ(get("series"), "invalid parameter \"match[]\": at least one selector is needed");
  EXPECT_EQ(get("labels"), R"(["__name__","host","job"])");
  EXPECT_EQ(get("labels", {{"match[]", "load"}}), R"(["__name__","host"])");
  EXPECT_EQ(get("labels", {{"start", "61"}}), "[]");
  EXPECT_EQ(get("label/job/values"), R"(["api","web"])");
  EXPECT_EQ(get("label/__name__/values"), R"(["load","up"])");
  EXPECT_EQ(get("label/\xff/values"), "invalid parameter \"name\": the name of a label must be UTF-8");
  EXPECT_EQ(get("labels", {{"match[]", "up[5m]"}}),
            "invalid parameter \"match[]\": `up[5m]` is not a selector such as up{job=\"api\"}");
}

TEST(PromqlApi, DescribesOwnMetrics) {
  EXPECT_EQ(get("metadata", {{"metric", "weir_requests_total"}}),
            R"({"weir_requests_total":[{"type":"counter","help":"Kafka requests taken.","unit":""}]})");
}

TEST(PromqlApi, FormatsQueries) {
  EXPECT_EQ(get("format_query", {{"query", "SUM(up)BY(job)"}}), "\"sum by (job) (up)\"");
}

TEST(PromqlApi, UnknownPathIsNotFound) {
  EXPECT_EQ(get("quer"), "there is no /api/v1/quer");
  EXPECT_EQ(get("/v1/query/quer"), "there is no /v1/query/quer");
}

TEST(PromqlApi, LimitCutsEachListAndSaysSo) {
  EXPECT_EQ(get("label/job/values", {{"limit", "1"}}), R"(["api"])");
  EXPECT_EQ(get("label/job/values", {{"limit", "0"}}), R"(["api","web"])");
  EXPECT_TRUE(get("labels", {{"limit", "-1"}}).starts_with("invalid parameter \"limit\""));
  for (const char* path : {"series", "labels", "query", "query_range"}) {
    ApiRequest request{path, {{"match[]", "up"}, {"query", "up"}, {"start", "0"}, {"end", "60"}, {"step", "60"}}};
    std::vector<std::string> warnings;
    const size_t whole = respond(request, source(), 60'000, {}, &warnings)->size();
    request.parameters.emplace_back("limit", "1");
    EXPECT_LT(respond(request, source(), 60'000, {}, &warnings)->size(), whole) << path;
    EXPECT_EQ(warnings, std::vector<std::string>{"results truncated due to limit"}) << path;
  }
}

TEST(PromqlApi, LookbackDeltaDecidesHowLongASampleCounts) {
  EXPECT_EQ(get("query", {{"query", "load"}, {"lookback_delta", "30s"}}).find("0.5"), std::string::npos);
  EXPECT_NE(get("query", {{"query", "load"}, {"time", "900"}, {"lookback_delta", "1h"}}).find("0.5"),
            std::string::npos);
}

TEST(PromqlApi, ANameWithADotGetsAWarning) {
  for (const char* path : {"query", "series", "label/a.b/values"}) {
    std::vector<std::string> warnings;
    const char* selector = path == std::string("series") ? R"({"a.b"="c"})" : "up";
    EXPECT_TRUE(
        respond({path, {{"query", R"(sum by ("a.b") (up))"}, {"match[]", selector}}}, source(), 0, {}, &warnings));
    EXPECT_EQ(warnings, std::vector<std::string>{"the label `a.b` is stored as `a_b`; write that"}) << path;
  }
}

}  // namespace
}  // namespace weir::processor::promql
