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
