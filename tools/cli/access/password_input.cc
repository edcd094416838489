#include "tools/cli/access/password_input.h"

#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include <fmt/format.h>

#include "base/auth/guessing.h"
#include "base/text/saved_text.h"
#include "tools/admin/manage/users.h"
#include "tools/cli/session.h"
#include "tools/cluster/client_files.h"

namespace weir::cli {
namespace {

constexpr size_t kPasswordInputBytesMax = 64 << 10;

termios g_terminal_with_echo;

/// The result includes the line break, and is empty at the end of the input.
std::string line_of_input() {
  std::string line;
  for (int c = 0; c != '\n' && line.size() < kPasswordInputBytesMax && (c = std::getchar()) != EOF;)
    line += static_cast<char>(c);
  return line;
}

std::string first_line_of(std::string_view bytes) {
  const std::string text = clean_text(bytes);
  return text.substr(0, text.find('\n'));
}

std::string ask_without_echo(const std::string& question) {
  ::tcgetattr(STDIN_FILENO, &g_terminal_with_echo);
  const auto before = std::signal(SIGINT, [](int) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &g_terminal_with_echo);
    ::_exit(130);
  });
  termios quiet = g_terminal_with_echo;
  quiet.c_lflag = (quiet.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
  ::tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
  fmt::print(stderr, "{}", question);
  std::string line = line_of_input();
  ::tcsetattr(STDIN_FILENO, TCSANOW, &g_terminal_with_echo);
  std::signal(SIGINT, before);
  return line;
}

}  // namespace

void PasswordInput::add_options(command::Command& command) {
  const auto not_empty = [](const std::string& text) { return text.empty() ? "a value is missing" : ""; };
  command.add_flag("--generate", &generate_, "Generate a password, and show it once");
  command.add_flag("--password-stdin", &from_input_, "Take the password from the first line of standard input")
      ->excludes("--generate");
  command.add_option("--password-file", &file_, "Take the password from the first line of this file")
      ->value_name("FILE")
      ->check(not_empty)
      ->excludes("--generate")
      ->excludes("--password-stdin");
  command.add_option("--password", &text_, "The password itself; other users of this machine can see it")
      ->check(not_empty)
      ->excludes("--generate")
      ->excludes("--password-stdin")
      ->excludes("--password-file");
  command.details(
      "Without an option, the password is asked for on a terminal, and else read from standard input. If there is\n"
      "none, a password is generated.");
}

Result<PasswordInput::Password> PasswordInput::read(const std::string& user) const {
  Password out{text_, generate_};
  if (!file_.empty()) {
    const auto bytes = read_saved_bytes(file_, kPasswordInputBytesMax);
    if (!bytes) return usage("--password-file " + bytes.error().detail);
    out.text = first_line_of(*bytes);
  } else if (text_.empty() && !generate_ && ::isatty(STDIN_FILENO) != 0) {
    const std::string line = ask_without_echo(fmt::format("Password for {} (Enter makes one up): ", user));
    if (line.empty()) return failed("nothing was changed", ErrorCode::cancelled);
    out = {first_line_of(line), line == "\n"};
    if (!out.generated && ask_without_echo("Once more: ") != line)
      return usage("the two passwords differ; nothing was changed");
  } else if (text_.empty() && !generate_) {
    const std::string line = line_of_input();
    out = {first_line_of(line), line.empty() && !from_input_};
  }
  if (out.generated) out.text = cluster::new_password();
  TRY(check_password(out.text));
  if (auth::is_weak_password(user, out.text))
    fmt::print(stderr, "weir: this password is weak: it is short or easy to guess. --generate makes a strong one\n");
  return out;
}

}  // namespace weir::cli
