#include "tools/cli/lab.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <vector>

#include <fmt/format.h>

#include "base/util/version.h"
#include "tools/cli/commands.h"
#include "tools/cli/session.h"

namespace weir::cli {
namespace {

/// Holds the version of the `weir` that started the lab. Both programs may be of different releases, so the name stays.
constexpr const char* kCallerVersion = "WEIR_HANDED_OVER_BY";

Error exec_lab(std::vector<std::string> words, std::string_view feature) {
  std::error_code code;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", code);
  if (code)
    return failed(fmt::format("{} needs weir-lab, which cannot be found without /proc; run it directly", feature));
  const std::string lab = (self.parent_path() / "weir-lab").string();
  std::string problem = "it is a copy of weir";
  if (std::getenv(kCallerVersion) == nullptr) {
    ::setenv(kCallerVersion, version_text().c_str(), 1);
    std::vector<char*> arguments;
    arguments.reserve(words.size() + 1);
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    ::execv(lab.c_str(), arguments.data());
    problem = std::generic_category().message(errno);
  }
  return failed(
      fmt::format("{} needs the program {} ({}); build it in a checkout with `tools/build release weir-lab` and put "
                  "it there",
                  feature, lab, problem));
}

}  // namespace

std::string version_text() {
  const std::string_view commit = kCommit;
  return commit.empty() ? fmt::format("weir {}", kVersion) : fmt::format("weir {} (commit {})", kVersion, commit);
}

Lab delegate_to_lab(char** argv) {
  std::vector<std::string> words;  // take_secret_arguments() overwrites the originals
  while (*argv != nullptr) words.emplace_back(*argv++);
  return {.simulate = [words](const SimArgs&) { return report_status(exec_lab(words, "the simulator")); },
          .mutate = [words](const std::string&) -> Status { return exec_lab(words, "--mutate"); }};
}

void take_over_from_weir() {
  const char* from = std::getenv(kCallerVersion);
  if (from != nullptr && from != version_text())
    fmt::print(stderr, "weir: weir-lab is {}, not {}; rebuild or reinstall both\n", version_text(), from);
  ::unsetenv(kCallerVersion);
}

}  // namespace weir::cli
