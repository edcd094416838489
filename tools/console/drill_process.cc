#include "tools/console/drill_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>

#include "tools/manage/errors.h"

namespace weir::console {
namespace {

/// Returns 0 or an errno.
int spawn_weir(std::vector<std::string> words, int output, pid_t& child) {
  words.insert(words.begin(), "weir");
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  sigset_t none, all;
  ::sigemptyset(&none);
  ::sigfillset(&all);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);
  // By its path, so that `ps` names it; through /proc if the file was replaced.
  std::error_code ignored;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", ignored);
  int code = ::posix_spawn(&child, self.c_str(), &files, &attributes, argv.data(), environ);
  if (code != 0) code = ::posix_spawn(&child, "/proc/self/exe", &files, &attributes, argv.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return code;
}

}  // namespace

Result<std::string> run_apart(const std::vector<std::string>& arguments) {
  const auto not_started = [](int code) {
    return manage::failed("the drill cannot be started: " + std::generic_category().message(code), ErrorCode::io_error);
  };
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return not_started(errno);
  pid_t child = 0;
  const int code = spawn_weir(arguments, pipe[1], child);
  ::close(pipe[1]);
  std::string printed;
  std::array<char, 4096> piece{};
  for (ssize_t n = 0; (n = ::read(pipe[0], piece.data(), piece.size())) > 0 || (n < 0 && errno == EINTR);) {
    if (n > 0) printed.append(piece.data(), static_cast<size_t>(n));
  }
  ::close(pipe[0]);
  if (code != 0) return not_started(code);
  int status = -1;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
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
