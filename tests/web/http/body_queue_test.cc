#include "web/http/body_queue.h"

#include <gmock/gmock.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace weir::web {
namespace {

using testing::ElementsAre;

class BodyQueueTest : public testing::Test {
 protected:
  struct SteppedLoop : Loop {
    void post(std::function<void()> task) override { due.push_back(std::move(task)); }
    void after(std::chrono::milliseconds /*delay*/, std::function<void()> task) override { post(std::move(task)); }
    int64_t now_ms() override { return time_ms; }
    std::vector<std::function<void()>> due;
    int64_t time_ms = 0;
  };

  /// Bodies have 8 MiB together.
  static MemoryBudget budget() {
    PartBytes caps;
    caps[MemoryPart::requests] = MemoryBudget::kUnlimited;
    return {64 << 20, caps};
  }
  void send(const std::string& name, size_t mib) {
    const auto body = std::make_shared<BodyQueue::Body>(std::make_shared<service::MemoryCredit>(memory, ""), mib << 20);
    body->admit = [this, name] { events.push_back(name); };
    body->refuse = [this, name](const Error& why) {
      events.push_back(name + (why.code == ErrorCode::message_too_large ? " never" : " later"));
      bodies.erase(name);
    };
    bodies[name] = body;
    queue.add(body);
  }
  void pass(int64_t ms) {
    for (const int64_t until = loop->time_ms + ms; loop->time_ms < until;) {
      loop->time_ms += BodyQueue::kPollMs;
      for (const auto& task : std::exchange(loop->due, {})) task();
    }
  }

  const std::shared_ptr<service::NodeMemory> memory = std::make_shared<service::NodeMemory>(budget(), 1);
  const std::shared_ptr<SteppedLoop> loop = std::make_shared<SteppedLoop>();
  BodyQueue queue{loop};
  std::map<std::string, std::shared_ptr<BodyQueue::Body>> bodies;
  std::vector<std::string> events;
};

TEST_F(BodyQueueTest, ABodyWaitsForRoomButNotForever) {
  for (const char* name : {"a", "b", "c"}) send(name, 6);
  send("d", 17);
  pass(2 * BodyQueue::kSlowMs);
  EXPECT_THAT(events, ElementsAre("a", "d never"));
  bodies.erase("a");
  pass(5'000);
  EXPECT_THAT(events, ElementsAre("a", "d never", "b", "c later"));
  EXPECT_TRUE(loop->due.empty());
}

TEST_F(BodyQueueTest, ASlowBodyGivesWayToASmallOne) {
  for (const char* name : {"a", "b", "c"}) send(name, 4);
  send("small", 1);
  pass(BodyQueue::kSlowMs - BodyQueue::kPollMs);
  EXPECT_THAT(events, ElementsAre("a", "b"));
  pass(BodyQueue::kSlowMs);
  EXPECT_THAT(events, ElementsAre("a", "b", "a later", "small"));
}

}  // namespace
}  // namespace weir::web
