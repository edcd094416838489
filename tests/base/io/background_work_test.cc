#include "base/io/background_work.h"

#include <future>
#include <vector>

#include "tests/base/io/backend.h"

namespace weir::io {
namespace {

class BackgroundWorks : public OnEveryBackend {};
ON_EVERY_BACKEND(BackgroundWorks);

TEST_P(BackgroundWorks, EachResultArrivesAfterItsWorkAndInOrder) {
  BackgroundWork background(rt());
  std::vector<int> results;
  for (int i = 0; i < 3; ++i) {
    const auto square = std::make_shared<int>(-1);
    background.run([square, i] { *square = i * i; }, [square, &results] { results.push_back(*square); });
  }
  EXPECT_EQ(background.pending(), 3U);
  ASSERT_TRUE(run_until([&] { return background.pending() == 0; }));
  EXPECT_EQ(results, (std::vector{0, 1, 4}));
}

TEST_P(BackgroundWorks, ParallelWorkEndsInOrderAndWhatHasNoWorkWaitsItsTurn) {
  BackgroundWork background(rt(), BackgroundWork::Mode::parallel);
  std::vector<int> ended, expected;
  for (int i = 0; i < 200; ++i) {
    const auto worked = std::make_shared<bool>(i % 3 == 2);
    std::function<void()> work;
    if (!*worked) work = [worked] { *worked = true; };
    background.run(std::move(work), [worked, i, &ended] { ended.push_back(*worked ? i : -1); });
    expected.push_back(i);
  }
  ASSERT_TRUE(run_until([&] { return background.pending() == 0; }));
  EXPECT_EQ(ended, expected);
}

TEST(BackgroundWork, ParallelWorkRunsOnSeveralThreadsAtOnce) {
  const auto backend = make_backend("posix");
  BackgroundWork background(backend->runtime(), BackgroundWork::Mode::parallel);
  const auto second = std::make_shared<std::promise<void>>();
  background.run([ran = second->get_future().share()] { ran.wait(); }, [] {});
  background.run([second] { second->set_value(); }, [] {});
  EXPECT_TRUE(backend->run_until([&] { return background.pending() == 0; }));
}

TEST(BackgroundWork, WorkThatBlocksHoldsUpNoComputation) {
  const auto backend = make_backend("posix");
  BackgroundWork waits(backend->runtime(), BackgroundWork::Mode::blocking), computes(backend->runtime());
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future().share();
  for (int i = 0; i < 20; ++i) waits.run([released] { released.wait(); }, [] {});
  int left = 20;
  for (int i = 0; i < 20; ++i) computes.run([] {}, [&] { --left; });
  EXPECT_TRUE(backend->run_until([&] { return left == 0; }));
  release.set_value();
  EXPECT_TRUE(backend->run_until([&] { return waits.pending() == 0; }));
}

TEST(BackgroundWork, NeitherTheRuntimeNorTheOwnersEndWaitsForIt) {
  const auto backend = make_backend("posix");
  std::promise<void> release;
  const auto begun = std::make_shared<std::promise<void>>();
  const std::future<void> has_begun = begun->get_future();
  bool turned = false;
  {
    BackgroundWork background(backend->runtime());
    background.run(
        [begun, released = release.get_future().share()] {
          begun->set_value();
          released.wait();
        },
        [] { ADD_FAILURE() << "its owner is gone"; });
    has_begun.wait();
    backend->runtime().post([&] { turned = true; });
    EXPECT_TRUE(backend->run_until([&] { return turned; }));
  }
  release.set_value();
}

}  // namespace
}  // namespace weir::io
