#include "tools/services/console/drill_process.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "base/io/child_process.h"
#include "tools/admin/manage/errors.h"

namespace weir::console {

Result<std::string> run_apart(const std::vector<std::string>& arguments) {
  const auto not_started = [](const std::string& why) {
    return manage::failed("the drill cannot be started: " + why, ErrorCode::io_error);
  };
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return not_started(std::generic_category().message(errno));
  std::vector<std::string> words = arguments;
  words.insert(words.begin(), "weir");
  const auto child = spawn(std::move(words), {.program = own_program(),
                                              .input = SpawnOptions::kDevNull,
                                              .output = pipe[1],
                                              .errors = pipe[1],
                                              .isolation = SpawnOptions::Isolation::session,
                                              .reset_signals = true});
  ::close(pipe[1]);
  std::string printed;
  std::array<char, 4096> piece{};
  for (ssize_t n = 0; (n = ::read(pipe[0], piece.data(), piece.size())) > 0 || (n < 0 && errno == EINTR);) {
    if (n > 0) printed.append(piece.data(), static_cast<size_t>(n));
  }
  ::close(pipe[0]);
  if (!child) return not_started(child.error().detail);
  const int status = wait_for_exit(*child);
  if (printed.ends_with('\n')) printed.pop_back();
  if (status == 0) return printed;
  constexpr std::string_view kPrefix = "weir: ";
  if (!printed.starts_with(kPrefix))
    return manage::failed("the drill's process failed: " + printed, ErrorCode::io_error);
  const bool misused = WIFEXITED(status) && WEXITSTATUS(status) == 2;
  return manage::failed(printed.substr(kPrefix.size()),
                        misused ? ErrorCode::invalid_argument : ErrorCode::policy_violation);
}

}  // namespace weir::console
