#include "tools/cli/sql/flink_gateway.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "tests/base/http/one_shot_server.h"
#include "tests/base/text/damaged.h"

namespace weir::cli {
namespace {

TEST(FlinkGateway, TakesUrlsAsPeopleWriteThem) {
  const auto url = [](const std::string& text) { return FlinkGateway({*flink_gateway_url(text)}, {}).url(); };
  for (const char* text : {"flink:8083", "http://flink:8083/", "http://me:secret@flink:8083/v2/"})
    EXPECT_EQ(url(text), "http://flink:8083");
  EXPECT_EQ(url("https://[::1]/v1/sql/"), "https://[::1]/v1/sql");
  for (const char* text : {"", "ftp://flink", "http://flink/?token=x", "http://flink:port", "a b"})
    EXPECT_EQ(flink_gateway_url(text).code(), ErrorCode::invalid_argument) << text;
}

TEST(FlinkGateway, FindsTheRootCause) {
  EXPECT_EQ(java_root_cause("Not found: /v1/info"), "Not found: /v1/info");
  EXPECT_EQ(java_root_cause("a.OuterException: a.InnerError: why\n\tat a.B.c(B.java:1)"), "InnerError: why");
  EXPECT_EQ(java_root_cause("a.BException: x\nCaused by: java.lang.NullPointerException\n\t... 7 more"),
            "NullPointerException");
}

TEST(FlinkGateway, NothingAroundTheRootCauseMatters) {
  const std::array pieces{"\n", "\tat a.B.c(B.java:1)", "Caused by: ", "a.b.CException", ": ", "[", "\xff", "text",
                          "\r"};
  std::mt19937 random(1);
  for (int round = 0; round < 500; ++round) {
    std::string trace;
    for (size_t n = random() % 20; n > 0; --n) trace += pieces[random() % pieces.size()];
    EXPECT_EQ(java_root_cause(trace).find('\n'), std::string::npos);
    trace += "\nCaused by: a.LastException: one\n\n  two\n\tat a.B.c(B.java:1)\n\nEnd of exception on server side>";
    EXPECT_EQ(java_root_cause(trace), "LastException: one two") << trace;
  }
}

TEST(FlinkGateway, ABadResponseGivesAShortError) {
  OneShotServer server;
  const auto outcome = [&](const std::string& status, const std::string& body) {
    auto seen = server.answer(response_with(status, body), "\r\n\r\n");
    const auto version = FlinkGateway({server.url()}, [] { return Status(); }).version();
    return version ? *version : version.error().detail;
  };
  EXPECT_EQ(outcome("200 OK", R"({"version":"2.0"})"), "2.0");
  EXPECT_TRUE(outcome("200 OK", copies_of("[", 1000)).ends_with("levels deep"));
  EXPECT_TRUE(outcome("200 OK", "[" + copies_of("{},", 1'000'000)).ends_with("values"));
  SplitMix64 random(1);
  for (int round = 0; round < 200; ++round) {
    const std::string body = damaged_or_swollen(R"({"errors":["a.BException: no\n\tat a.B"],"results":{"data":[{}]}})",
                                                random);
    ASSERT_LT(outcome("500 Failed", body).size(), 10'010U) << round;
  }
}

}  // namespace
}  // namespace weir::cli
