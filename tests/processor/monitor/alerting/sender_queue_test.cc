#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <future>
#include <latch>

#include "base/service/fault_scope.h"
#include "broker/local/local_node.h"
#include "processor/monitor/channels/channel_sender.h"
#include "tests/broker/node_world.h"

namespace weir::processor::monitor {
namespace {

struct SenderQueue : testing::Test {
  SenderQueue() { local = std::make_unique<broker::LocalNode>(nodes.node().services()); }

  std::unique_ptr<broker::LocalNode> local;
  broker::NodeWorld nodes{broker::Settings{{"weir.alert.command", "/bin/cat"}}};
};

alert::Notification for_program(const std::string& receiver) {
  alert::Notification n;
  n.receiver = receiver;
  n.id = "-";  // the program's argument
  n.settings.kind = "command";
  n.give_up_ms = INT64_MAX;
  return n;
}

TEST_F(SenderQueue, DrainsAndDeliversEverything) {
  std::array<std::promise<std::string>, 12> problems;  // four programs run at a time
  std::latch all_sent(1);
  ChannelSender sender(*local);
  for (std::promise<std::string>& problem : problems) {
    sender.send(for_program(""), [&all_sent, &problem](const alert::Outcome& outcome) {
      all_sent.wait();  // so that the queue fills, however quick the programs are
      if (!outcome.retrying) problem.set_value(outcome.problem);
    });
  }
  all_sent.count_down();
  for (std::promise<std::string>& problem : problems) {
    std::future<std::string> outcome = problem.get_future();
    ASSERT_EQ(outcome.wait_for(std::chrono::minutes(1)), std::future_status::ready);
    EXPECT_EQ(outcome.get(), "");
  }
}

TEST_F(SenderQueue, AChannelThatHangsTakesOneThreadAndDelaysNoOther) {
  static std::atomic<int> begun;
  static std::atomic<bool> hangs;
  begun = 0;
  hangs = true;
  service::g_inject_fault = [](const service::FaultScope& scope) {
    if (scope.name() != "receiver hanging") return;
    ++begun;
    begun.notify_all();
    hangs.wait(true);
  };
  ChannelSender sender(*local);
  const auto send_to = [&sender](const std::string& receiver) {
    const auto problem = std::make_shared<std::promise<std::string>>();
    sender.send(for_program(receiver), [problem](const alert::Outcome& outcome) {
      if (!outcome.retrying) problem->set_value(outcome.problem);
    });
    return problem->get_future();
  };

  std::array held{send_to("hanging"), send_to("hanging"), send_to("hanging")};
  begun.wait(0);
  EXPECT_EQ(send_to("other").get(), "");
  EXPECT_EQ(begun, 1);

  hangs = false;
  hangs.notify_all();
  for (std::future<std::string>& problem : held) EXPECT_EQ(problem.get(), "");
  service::g_inject_fault = nullptr;
}

}  // namespace
}  // namespace weir::processor::monitor
