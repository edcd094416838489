#include "base/text/diag.h"

#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <ctime>

#include "base/text/printable.h"

namespace weir::diag {
namespace {

std::atomic<Level> g_level{Level::info};
std::atomic<int> g_node{0};
std::atomic<int64_t> g_errors{0};
std::atomic<void (*)(Level, std::string_view)> g_sink{nullptr};

void to_stderr(Level level, std::string_view text) {
  static constexpr const char* kNames[] = {"DEBUG", "INFO ", "WARN ", "ERROR", ""};
  timeval tv;
  ::gettimeofday(&tv, nullptr);
  tm t;
  ::gmtime_r(&tv.tv_sec, &t);
  char head[64];
  size_t n = std::strftime(head, sizeof head, "%Y-%m-%dT%H:%M:%S", &t);
  // Names from clients neither control the terminal nor pass for a line of their own.
  std::string shown = printable(text, "\n\t");
  for (size_t at = 0; (at = shown.find('\n', at)) != std::string::npos;) shown.insert(++at, "  ");
  std::string line = fmt::format("{}.{:03}Z {} [{}] {}\n", std::string_view(head, n), tv.tv_usec / 1000,
                                 kNames[static_cast<int>(level)], g_node.load(std::memory_order_relaxed), shown);
  // One write, so that lines of several threads do not mix; a full pipe or disk must not stop the node.
  [[maybe_unused]] ssize_t written = ::write(STDERR_FILENO, line.data(), line.size());
}

}  // namespace

void set_level(Level level) { g_level = level; }
bool enabled(Level level) { return level >= g_level.load(std::memory_order_relaxed); }
void set_node(int node_id) { g_node = node_id; }
void set_sink(void (*sink)(Level, std::string_view)) { g_sink = sink; }
int64_t errors_written() { return g_errors; }
void write(Level level, std::string text) {
  if (level == Level::error) ++g_errors;
  if (auto sink = g_sink.load())
    sink(level, text);
  else
    to_stderr(level, text);
}

}  // namespace weir::diag
