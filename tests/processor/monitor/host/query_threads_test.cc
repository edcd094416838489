#include "processor/monitor/host/query_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

#include "base/io/backends/make_runtime.h"
#include "processor/job/job_worker.h"

namespace weir::processor::monitor {
namespace {

using namespace std::chrono_literals;

/// Real threads: one for the series, and those of the queries.
class RealQueries : public ::testing::Test {
 protected:
  using Answer = std::future<Result<std::string>>;
  static constexpr int64_t kNowMs = 1'700'000'000'000;

  void SetUp() override {
    monitor_.call([&] { series_->load(kNowMs); });
  }
  Answer start(QueryThreads::Work work, Duration timeout = 10min, const std::string& user = {}) {
    const auto promise = std::make_shared<std::promise<Result<std::string>>>();
    Answer answer = promise->get_future();
    queries_.run(
        std::move(work), [promise](Result<std::string> r) { promise->set_value(std::move(r)); }, timeout, nullptr,
        user);
    return answer;
  }
  void append(int first, int count, int64_t time_ms) {
    monitor_.call([&] {
      for (int n = first; n < first + count; ++n)
        series_->store().append({{kMetricName, "m"}, {"n", std::to_string(n)}}, {time_ms, 1});
    });
  }
  static Result<std::string> count_series(const SeriesSource& source, const promql::QueryLimits&) {
    TRY_ASSIGN(const auto found, source.select({{"n", LabelMatcher::Kind::matches, ".+"}}, 0, INT64_MAX, SIZE_MAX));
    return std::to_string(found.size());
  }
  /// Takes `bytes`, says so, and works until it may not proceed.
  QueryThreads::Work endless(size_t bytes) {
    return [this, bytes](const SeriesSource& source, const promql::QueryLimits& limits) -> Result<std::string> {
      TRY(limits.proceed(bytes));
      ++begun_;
      begun_.notify_all();
      for (;;) TRY(source.find({{"none", LabelMatcher::Kind::equal, "x"}}, 0, 1));
    };
  }
  void wait_until_begun(size_t count) {
    for (size_t seen = begun_; seen < count; seen = begun_) begun_.wait(seen);
  }

  std::atomic<size_t> begun_{0};
  JobWorker monitor_{[] {
                       std::string why;
                       return std::move(*io::make_runtime(io::IoChoice::posix, why));
                     },
                     nullptr};
  const std::shared_ptr<KeptSeries> series_ = std::make_shared<KeptSeries>(KeptSeries::Options{});
  QueryThreads queries_{monitor_.runtime(), monitor_.runtime(), series_};
};

TEST_F(RealQueries, ACostlyOneDelaysNeitherSamplesNorOtherQueries) {
  Answer costly = start(endless(0));
  wait_until_begun(1);
  append(0, 100, kNowMs);
  EXPECT_EQ(*start(count_series).get(), "100");
  EXPECT_EQ(costly.wait_for(0s), std::future_status::timeout);
  queries_.stop();
  EXPECT_EQ(costly.get().code(), ErrorCode::broker_not_available);
  EXPECT_EQ(start(count_series).get().code(), ErrorCode::broker_not_available);
}

TEST_F(RealQueries, EndAtTheirDeadline) {
  EXPECT_EQ(start(endless(0), 50ms).get().code(), ErrorCode::request_timed_out);
  std::promise<void> release;
  monitor_.runtime().post([busy = release.get_future().share()] { busy.wait(); });
  EXPECT_EQ(start(count_series, 50ms).get().code(), ErrorCode::request_timed_out) << "while the monitor thread is busy";
  release.set_value();
}

TEST_F(RealQueries, ReadWhileSeriesComeAndGrow) {
  append(0, 2000, kNowMs);
  std::vector<Answer> answers;
  for (int round = 1; round <= 40; ++round) {
    answers.push_back(start(count_series));
    append(0, 100, kNowMs + round);
    append(2000 + round, 1, kNowMs);
  }
  for (size_t i = 0; i < answers.size(); ++i) {
    const size_t count = std::stoul(*answers[i].get());
    EXPECT_GE(count, 2000 + i);
    EXPECT_LE(count, 2040u);
  }
}

TEST_F(RealQueries, OnlyLargeOnesWaitForLargeOnes) {
  constexpr size_t kLarge = QueryThreads::kLargeBytes + 1;
  for (size_t i = 0; i < QueryThreads::kLargeMax; ++i) start(endless(kLarge));
  wait_until_begun(QueryThreads::kLargeMax);
  EXPECT_EQ(start(endless(kLarge), 50ms).get().code(), ErrorCode::request_timed_out);
  EXPECT_EQ(begun_, QueryThreads::kLargeMax);
  EXPECT_EQ(*start(count_series).get(), "0");
  start(endless(kLarge), 10min, "User:another");  // gets a share
  wait_until_begun(QueryThreads::kLargeMax + 1);
}

TEST_F(RealQueries, WaitForTheHistoryOrSayWhatIsMissing) {
  const QueryThreads::SetObstacle set_obstacle = queries_.obstacle_setter();
  set_obstacle("a partition has no leader");
  EXPECT_EQ(start(count_series, 20ms).get().error().detail, "a partition has no leader");
  std::vector<Answer> waiting;
  waiting.reserve(QueryThreads::kQueriesMax);
  for (size_t i = 0; i < QueryThreads::kQueriesMax; ++i) waiting.push_back(start(count_series));
  EXPECT_EQ(start(count_series).wait_for(0s), std::future_status::ready) << "one too many";
  append(0, 3, kNowMs);
  set_obstacle("");
  for (Answer& answer : waiting) EXPECT_EQ(*answer.get(), "3");
}

TEST_F(RealQueries, AnExceptionFailsOnlyItsQuery) {
  const auto thrown = start([](const auto&, const auto&) -> Result<std::string> { throw std::bad_alloc(); }).get();
  EXPECT_EQ(thrown.code(), ErrorCode::unknown_server_error);
  EXPECT_EQ(*start(count_series).get(), "0");
}

}  // namespace
}  // namespace weir::processor::monitor
