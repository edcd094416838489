#include "processor/monitor/ingest/remote_write.h"

#include <gtest/gtest.h>

#include "tests/processor/monitor/ingest/sent_metrics.h"

namespace weir::processor {
namespace {

using M = Proto;

M label(const std::string& name, const std::string& value) { return M().bytes(1, name).bytes(2, value); }
constexpr int64_t kTime = 1'700'000'000'000;
M sample(double value, int64_t time_ms = kTime) { return M().real(1, value).number(2, static_cast<uint64_t>(time_ms)); }

TEST(RemoteWrite, ReadsSeriesWithTheirSamples) {
  M up, requests, request;
  up.message(1, label("__name__", "up")).message(1, label("job", "api")).message(2, sample(1, kTime + 1000));
  up.message(2, sample(0, kTime - 5)).bytes(3, "an exemplar");
  requests.message(1, label("__name__", "requests")).message(2, sample(7));
  request.message(1, up).bytes(3, "metadata").message(1, requests);
  auto r = parse_remote_write(request.text());
  ASSERT_TRUE(r) << r.error().detail;
  ASSERT_EQ(r->records().size(), 3u);
  EXPECT_EQ(r->records()[0].labels, (Labels{{"__name__", "up"}, {"job", "api"}}));
  EXPECT_EQ(r->records()[0].sample.time_ms, kTime + 1000);
  EXPECT_EQ(r->records()[1].sample.time_ms, kTime - 5);
  EXPECT_EQ(r->records()[2].sample.value, 7);
}

TEST(RemoteWrite, ReadsVersion2WithItsSymbols) {
  M request, series;
  for (const char* symbol : {"", "__name__", "requests_total", "code", "200"}) request.bytes(4, symbol);
  series.numbers(1, {1, 2, 3, 4}).message(2, sample(3));
  series.message(5, M().number(1, 1));
  request.message(5, series);
  auto r = parse_remote_write_2(request.text());
  ASSERT_TRUE(r) << r.error().detail;
  ASSERT_EQ(r->records().size(), 1u);
  EXPECT_EQ(r->records()[0].labels, (Labels{{"__name__", "requests_total"}, {"code", "200"}}));
  EXPECT_EQ(r->records()[0].type, "counter");
  EXPECT_EQ(r->records()[0].sample.time_ms, kTime);
}

TEST(RemoteWrite, RefusesGarbage) {
  EXPECT_EQ(parse_remote_write("hello").code(), ErrorCode::malformed);
  EXPECT_EQ(parse_remote_write_2("hello").code(), ErrorCode::malformed);
}

TEST(RemoteWrite, AMalformedSeriesCostsOnlyItself) {
  const auto counts = [](const Result<PushedMetrics>& r) { return std::pair(r->taken(), r->refused()); };
  const std::pair<size_t, size_t> one_of_each{1, 1};
  const M first = M().message(1, M().message(1, label("__name__", "a")).message(2, sample(1)));
  for (const M& bad : {M().bytes(1, "hello"), M().message(1, M().bytes(1, "x")), M().message(1, M().bytes(2, "x"))})
    EXPECT_EQ(counts(parse_remote_write(bad.text() + first.text())), one_of_each);
  const M second = M().bytes(4, "")
                       .bytes(4, "__name__")
                       .bytes(4, "a")
                       .message(5, M().numbers(1, {1, 2}).message(2, sample(1)));
  for (const M& bad : {M().message(5, M().number(1, 1).number(1, 99)), M().message(5, M().number(1, 0))})
    EXPECT_EQ(counts(parse_remote_write_2(bad.text() + second.text())), one_of_each);
}

TEST(RemoteWrite, RefusesRequestsThatGrowWhenTheyAreRead) {
  // Many samples with long labels, and many labels of one long symbol.
  const M series = M().message(1, label("__name__", std::string(4000, 'x')));
  const std::string one = M().message(2, sample(1)).text();
  std::string many = series.text();
  for (int i = 0; i < 50'000; ++i) many += one;
  EXPECT_EQ(parse_remote_write(M().bytes(1, many).text()).code(), ErrorCode::message_too_large);
  M request = M().bytes(4, std::string(1 << 20, 'x'));
  request.message(5, M().numbers(1, std::vector<uint64_t>(1000, 0)));
  EXPECT_EQ(parse_remote_write_2(request.text()).code(), ErrorCode::message_too_large);
}

TEST(RemoteWrite, RefusesOnlyTheSeriesThatCannotBeKept) {
  M request;
  request.message(1, M().message(1, label("job", "nameless")).message(2, sample(1)));
  request.message(1, M().message(1, label("__name__", "a")).message(2, sample(1)));
  request.message(1, M().message(1, label("__name__", std::string(10 << 20, 'x'))).message(2, sample(1)));
  auto r = parse_remote_write(request.text());
  ASSERT_TRUE(r);
  EXPECT_EQ(r->records().size(), 1u);
  EXPECT_EQ(r->refused(), 2u);
  EXPECT_EQ(r->why(), "a metric needs a name");
}

TEST(RemoteWrite, RefusesWhatCouldNotBeReadFromATopic) {
  auto why = [](const std::string& value, int64_t time_ms) {
    const M
        series = M().message(1, label("__name__", "a")).message(1, label("b", value)).message(2, sample(1, time_ms));
    auto r = parse_remote_write(M().message(1, series).text());
    return r ? r->why() : r.error().detail;
  };
  EXPECT_EQ(why("é", kTime), "");
  EXPECT_EQ(why("\xff", kTime), "a label is not valid UTF-8");
  for (int64_t time : {int64_t{0}, kTime / 1000, kTime * 1000})
    EXPECT_EQ(why("x", time), "a sample has no time, or one in the wrong unit") << time;
}

TEST(RemoteWrite, RefusesTheOtherVersionAndLabelsThatOccurTwice) {
  const M first = M().message(1, M().message(1, label("__name__", "a")).message(2, sample(1)));
  EXPECT_EQ(parse_remote_write_2(first.text()).code(), ErrorCode::malformed);
  EXPECT_EQ(parse_remote_write(M().bytes(4, "").message(5, M().message(2, sample(1))).text()).code(),
            ErrorCode::malformed);
  M twice;
  twice.message(1, label("__name__", "a"))
      .message(1, label("b", "1"))
      .message(1, label("b", "2"))
      .message(2, sample(1));
  EXPECT_EQ(parse_remote_write(M().message(1, twice).text())->refused(), 1u);
}

TEST(RemoteWrite, KeepsNamesOutsideAsciiApart) {
  M request;
  for (const char* name : {"温度", "湿度"})
    request.message(1, M().message(1, label("__name__", name)).message(1, label("城市", "x")).message(2, sample(1)));
  const auto r = parse_remote_write(request.text());
  ASSERT_EQ(r->records().size(), 2u);
  EXPECT_EQ(r->records()[0].labels, (Labels{{"__name__", "温度"}, {"城市", "x"}}));
  EXPECT_EQ(metric_name(r->records()[1].labels), "湿度");
}

/// At schema 1: one negative value, two zeros, three in (1, 1.41], one in (1.41, 2] and four in (5.66, 8].
M native_histogram() {
  M h;
  h.number(1, 11).real(3, 33).zigzag(4, 1).real(5, 1e-30).number(6, 2).number(15, kTime);
  h.message(8, M().zigzag(1, 0).number(2, 1)).zigzag(9, 1);
  h.message(11, M().zigzag(1, 1).number(2, 2)).message(11, M().zigzag(1, 3).number(2, 1));
  return h.zigzag(12, 3).zigzag(12, -2).zigzag(12, 3);
}
std::string with_histogram(const std::string& name, const M& histogram) {
  return M().message(1, M().message(1, label("__name__", name)).message(4, histogram)).text();
}

TEST(RemoteWrite, NativeHistogramsBecomeClassicOnes) {
  const auto r = parse_remote_write(with_histogram("t_seconds", native_histogram()));
  ASSERT_TRUE(r) << r.error().detail;
  EXPECT_EQ(r->taken(PushedMetrics::Kind::histogram), 1u);
  const ValuesByLabels values = values_by_labels(r->records());
  for (const auto& [le, count] : ValuesByLabels{
           {"0", 3}, {"1", 3}, {"1.4142135623730951", 6}, {"2", 7}, {"4", 7}, {"8", 11}, {"1024", 11}, {"+Inf", 11}})
    EXPECT_EQ(values.at("t_seconds_bucket{le=\"" + le + "\"}"), count) << le;
  EXPECT_EQ(values.at("t_seconds_sum{}"), 33);
  EXPECT_EQ(values.size(), 53u);

  M custom;
  custom.real(2, 5).zigzag(4, -53).number(15, kTime).reals(16, {0.1, 100000});
  custom.message(11, M().zigzag(1, 1).number(2, 2)).reals(13, {2, 3});
  EXPECT_EQ(values_by_labels(parse_remote_write(with_histogram("c", custom))->records()),
            (ValuesByLabels{{R"(c_bucket{le="0.1"})", 0},
                            {R"(c_bucket{le="1e+05"})", 2},
                            {R"(c_bucket{le="+Inf"})", 5},
                            {"c_sum{}", 0},
                            {"c_count{}", 5}}));
  EXPECT_EQ(parse_remote_write(with_histogram("t", native_histogram().zigzag(12, 1)))->why(),
            "the spans of a histogram do not fit its buckets");
}

TEST(RemoteWrite, DamagedRequestsGiveAnErrorOrValidRecords) {
  M second;
  for (const char* symbol : {"", "__name__", "a", "b", "é"}) second.bytes(4, symbol);
  second.message(5, M().numbers(1, {1, 2, 3, 4}).message(2, sample(3)).message(4, M()).message(5, M().number(1, 1)));
  SplitMix64 rng(1);
  int read = 0;
  for (int i = 0; i < 2000; ++i) {
    const auto r = i % 8 == 0 ? parse_remote_write(damaged(with_histogram("t", native_histogram()), rng))
                              : parse_remote_write_2(damaged(second.text(), rng));
    ASSERT_TRUE(r ? survive_their_topic(r->records()) : r.code() == ErrorCode::malformed) << i;
    read += r && !r->records().empty() ? 1 : 0;
  }
  EXPECT_GT(read, 100);
}

}  // namespace
}  // namespace weir::processor
