#include "tools/weir/service_manager.h"

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "base/text/printable.h"

namespace weir::main {
namespace {

/// Five minutes. The last extension is also the time that the node has for joining its cluster.
constexpr std::string_view kMoreTime = "EXTEND_TIMEOUT_USEC=300000000\n";

/// An extension would also postpone the SIGKILL that ends a stuck recovery.
bool is_asked_to_stop() {
  sigset_t pending;
  return ::sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1;
}

const char* standing_text(ServiceManager::Standing node, bool lacks_others) {
  if (node.serves) return lacks_others ? "Running, but cut off from a majority of the controllers" : "Serving";
  return lacks_others ? "Not serving yet: waiting for a majority of the controllers, or for all of a new cluster. "
                        "Start them, or see the log"
                      : "Not serving yet: joining the cluster";
}

}  // namespace

ServiceManager::~ServiceManager() {
  quit_.release();
  if (thread_.joinable()) thread_.join();
}

void ServiceManager::begin_recovery() {
  if (!is_present()) return;
  recovering_ = true;
  state_ = "Not serving yet: opening the log directory";
  tell(kMoreTime);
  thread_ = std::thread([this, is_watched = std::getenv("WATCHDOG_USEC") != nullptr] {
    while (!quit_.try_acquire_for(std::chrono::seconds(1))) {
      const std::lock_guard lock(mutex_);
      if (is_watched && !stuck_) socket_.send("WATCHDOG=1");
      recovering_ && !is_asked_to_stop() ? tell(kMoreTime) : socket_.flush();
    }
  });
}

void ServiceManager::look(Standing node) {
  const std::lock_guard lock(mutex_);
  recovering_ = false;
  if (ending_) return;
  const bool lacks_others = !node.has_leader && !node.is_only_voter;
  const bool starts = !started_ && (node.serves || (lacks_others && ++leaderless_looks_ > kLooksForLeader));
  started_ |= starts;
  const std::string before = std::exchange(state_, standing_text(node, lacks_others));
  if (starts || before != state_) tell(starts ? "READY=1\n" : "");
}

void ServiceManager::begin_reload() {
  const std::lock_guard lock(mutex_);
  if (!started_ || ending_) return;
  ++reloads_;
  reload_note_ = "; reloading";
  const auto now = std::chrono::steady_clock::now().time_since_epoch();  // CLOCK_MONOTONIC
  tell(fmt::format("RELOADING=1\nMONOTONIC_USEC={}\n", now / std::chrono::microseconds(1)));
}

void ServiceManager::end_reload(const std::string& failure) {
  const std::lock_guard lock(mutex_);
  if (ending_ || reloads_ == 0 || --reloads_ > 0) return;
  reload_note_ = failure.empty() ? "" : "; the last reload failed: " + failure;
  tell("READY=1\n");
}

void ServiceManager::set_stuck(bool stuck) {
  const std::lock_guard lock(mutex_);
  stuck_ = stuck;
  tell("");
}

void ServiceManager::stopping() {
  const std::lock_guard lock(mutex_);
  ending_ = true;
  state_ = "Stopping";
  tell("STOPPING=1\n");
}

void ServiceManager::end(const std::string& status) {
  const std::lock_guard lock(mutex_);
  ending_ = true;
  state_ = status;
  tell("");
}

void ServiceManager::tell(std::string_view fields) {
  constexpr size_t kStatusBytesMax = 1000;  // escapes can quadruple it, and systemd drops messages over 4 KiB
  std::string status = ending_ ? state_ : state_ + reload_note_;
  if (stuck_ && !ending_) status = "Stuck: an event loop has stopped. Check the disk, and restart the node";
  socket_.send(fmt::format("{}STATUS={}", fields, printable(status.substr(0, kStatusBytesMax))));
}

}  // namespace weir::main
