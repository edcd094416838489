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

/// How spawn() starts a program. By default, the program inherits everything.
struct SpawnOptions {
  static constexpr int kInherit = -2, kDevNull = -1;
  /// What the program gets for itself. With any but `none`, it inherits only the three standard descriptors.
  enum class Isolation : uint8_t {
    none,
    group,
    session,
    tied_session,  // and it is killed when the calling thread ends; a failed exec is exit status 127
  };

  std::string program{};  // empty: the first word, looked up in PATH
  int input = kInherit, output = kInherit, errors = kInherit;
  Isolation isolation = Isolation::none;
  bool reset_signals = false;     // none stays blocked or ignored; not with tied_session
  bool bare_environment = false;  // only PATH, HOME, LANG and TZ
};

/// Starts a program. Errors: not_found, whose detail is the system's reason.
Result<pid_t> spawn(std::vector<std::string> words, const SpawnOptions& options);
/// Returns the status as waitpid() gives it, which is 0 for success; -1 if there is no such child.
int wait_for_exit(pid_t child);
/// This program's path, so that `ps` names a child after it; /proc/self/exe if the file was replaced.
std::string own_program();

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
