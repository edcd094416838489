#include "processor/monitor/ingest/remote_write.h"

#include <gtest/gtest.h>

#include "processor/monitor/ingest/protobuf_message.h"

namespace weir::processor {
namespace {

using M = ProtobufMessage;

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
  series.bytes(1, M().varint(1).varint(2).varint(3).varint(4).text()).message(2, sample(3));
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
  for (const std::string& bad : {std::string("hello"), M().bytes(1, "hello").text(),
                                 M().message(1, M().bytes(1, "x")).text(), M().message(1, M().bytes(2, "x")).text()})
    EXPECT_EQ(parse_remote_write(bad).code(), ErrorCode::malformed);
  for (const std::string& bad : {std::string("hello"), M().message(5, M().number(1, 1).number(1, 99)).text(),
                                 M().bytes(4, "__name__").message(5, M().number(1, 0)).text()})
    EXPECT_EQ(parse_remote_write_2(bad).code(), ErrorCode::malformed);
}

TEST(RemoteWrite, RefusesRequestsThatGrowWhenTheyAreRead) {
  // Many samples with long labels, and many labels of one long symbol.
  const M series = M().message(1, label("__name__", std::string(4000, 'x')));
  const std::string one = M().message(2, sample(1)).text();
  std::string many = series.text();
  for (int i = 0; i < 50'000; ++i) many += one;
  EXPECT_EQ(parse_remote_write(M().bytes(1, many).text()).code(), ErrorCode::message_too_large);
  M request = M().bytes(4, std::string(1 << 20, 'x'));
  M refs;
  for (int i = 0; i < 1000; ++i) refs.varint(0);
  request.message(5, M().bytes(1, refs.text()));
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

}  // namespace
}  // namespace weir::processor
