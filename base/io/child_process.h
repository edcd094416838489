#pragma once
#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir {

struct ChildLimits {
  std::chrono::milliseconds time{10'000};       // for each answer
  int64_t memory_bytes = int64_t{1} << 30;      // address space
  size_t answer_bytes_max = size_t{256} << 20;  // of one line
};

/// A program that answers each line that it gets with one line. It runs in a process of its own, so whatever it does is
/// an error here and nothing worse. Calls block, but not longer than the limit on time.
class ChildProcess {
 public:
  /// `command` is looked up in PATH. The program gets lines on its standard input and answers on its standard output;
  /// what it writes to standard error is dropped. Errors: not_found and the like, with the reason.
  static Result<std::unique_ptr<ChildProcess>> start(const std::vector<std::string>& command, ChildLimits limits);
  /// Kills the program and everything that it has started.
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  /// Sends `line`, which ends with a line feed, and returns the answer without its own. After an error the program is
  /// gone; `detail` completes "the program …".
  Result<std::string> exchange(std::string_view line);

  /// For a program that gets one input and answers by its exit status: sends `input`, which is not empty, and waits for
  /// the end of the program. Its output is dropped. Errors: as exchange(), also for a status other than 0. Returns
  /// early once `stopped` is true.
  Status finish(std::string_view input, const std::atomic<bool>& stopped);

 private:
  ChildProcess(pid_t pid, int socket, ChildLimits limits) : pid_(pid), socket_(socket), limits_(limits) {}
  Error gone(const std::string& why);
  std::string stop();

  pid_t pid_;
  int socket_;
  ChildLimits limits_;
  std::string answer_;
};

/// Ends every exchange() that is waiting, on any thread, as if its time were up.
void interrupt_child_processes();

}  // namespace weir
