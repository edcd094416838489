#include "tools/weir/crash_watch.h"

#include <unistd.h>

#include <algorithm>
#include <future>
#include <memory>

#include "base/service/fault_scope.h"
#include "base/text/diag.h"

namespace weir::main {
namespace {

// SIGALRM ends the process even if the crashed thread holds a lock that all others need.
constexpr unsigned kAlarmSeconds = 15;
// Long enough for the other nodes to see that the one before them has gone.
constexpr int64_t kTurnSeconds = 10;
// Long enough for the nodes that take over this one's partitions to replay the record that marks the culprit.
constexpr int64_t kNoticeSeconds = 2;

/// Whether a partition already lacks replicas, and would be left without a majority of them.
bool is_needed(const replication::MetadataImage& image, BrokerId node) {
  return std::ranges::any_of(image.topics, [node](const auto& named) {
    return std::ranges::any_of(named.second->partitions, [node](const replication::PartitionImage& p) {
      return p.isr.size() < p.replicas.size() && p.isr.size() <= p.replicas.size() / 2 + 1 &&
             std::ranges::count(p.isr, node) > 0;
    });
  });
}

}  // namespace

CrashWatch::CrashWatch(broker::Services& node) : node_(node) {
  service::trace_crashes();
  thread_ = std::thread([this] { watch(); });
}

CrashWatch::~CrashWatch() {
  done_ = true;
  service::interrupt_find_culprit();
  thread_.join();
}

void CrashWatch::watch() {
  const Duration cpu_max = std::chrono::milliseconds(node_.config.weir_service_step_max_ms);
  const auto unmarked = std::make_shared<std::atomic<int>>(0);
  bool ending = false, on_several_nodes = false;
  while (ending ? *unmarked > 0 : !done_) {
    const auto culprit = service::find_culprit(cpu_max);
    if (!culprit) continue;
    if (!std::exchange(ending, true)) ::alarm(kAlarmSeconds);
    WEIR_ERROR("{} has failed: {}. This node {}exits; start it again, and report the bug", culprit->scope->name(),
               culprit->why, culprit->blocks_loop ? "" : "records that and ");
    if (culprit->blocks_loop) ::_exit(kExitCode);
    on_several_nodes |= culprit->scope->on_several_nodes;
    ++*unmarked;
    culprit->scope->fail(culprit->why, [unmarked] {
      --*unmarked;
      service::interrupt_find_culprit();
    });
  }
  if (!ending) return;
  wait_for_turn(on_several_nodes);
  ::_exit(kExitCode);
}

void CrashWatch::wait_for_turn(bool others_exit_too) {
  const BrokerId self = node_.config.node_id;
  for (int64_t calm = 0, seconds = 0; !done_; ++seconds) {
    ::alarm(kAlarmSeconds);
    std::promise<int64_t> place;  // in the order of the nodes; -1: this one is needed
    std::future<int64_t> told = place.get_future();
    node_.runtime.post([&] {
      const replication::MetadataImage& image = node_.image();
      place.set_value(is_needed(image, self) ? -1
                                             : std::distance(image.brokers.begin(), image.brokers.lower_bound(self)));
    });
    const int64_t before = told.get();
    calm = before < 0 ? -1 : calm + 1;
    if (calm >= (others_exit_too ? kNoticeSeconds + std::max<int64_t>(before, 0) * kTurnSeconds : 0)) return;
    if (seconds % 60 == 0)
      WEIR_ERROR(
          "a service of this node has crashed. The node exits as soon as that leaves its partitions enough replicas");
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace weir::main
