#include "tools/weir/crash_watch.h"

#include <unistd.h>

#include <memory>

#include "base/service/subject.h"
#include "base/util/diag.h"

namespace weir::main {

CrashWatch::CrashWatch(Duration cpu_max) {
  service::trace_crashes();
  thread_ = std::thread([this, cpu_max] { watch(cpu_max); });
}

CrashWatch::~CrashWatch() {
  done_ = true;
  service::interrupt_find_culprit();
  thread_.join();
}

void CrashWatch::watch(Duration cpu_max) {
  constexpr unsigned kMarkSeconds = 15;
  const auto unmarked = std::make_shared<std::atomic<int>>(0);
  bool ending = false;
  while (ending ? *unmarked > 0 : !done_) {
    const auto culprit = service::find_culprit(cpu_max);
    if (!culprit) continue;
    // SIGALRM ends the process even if the crashed thread holds a lock that all others need.
    if (!std::exchange(ending, true)) ::alarm(kMarkSeconds);
    WEIR_ERROR("{} has failed: {}. This node {}exits; start it again, and report the bug", culprit->subject->name(),
               culprit->why, culprit->blocks_loop ? "" : "records that and ");
    if (culprit->blocks_loop) break;
    ++*unmarked;
    culprit->subject->fail(culprit->why, [unmarked] {
      --*unmarked;
      service::interrupt_find_culprit();
    });
  }
  if (ending) ::_exit(kExitCode);
}

}  // namespace weir::main
