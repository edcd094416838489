#include "tools/cli/progress.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/util/clock.h"
#include "tools/cli/session.h"

namespace weir::cli {

Progress::Progress() : shown_ms_(shows_progress() ? 0 : mono_clock_ms()) {}

Progress::~Progress() { show_progress(""); }

void Progress::show(const std::string& line) {
  if (mono_clock_ms() - shown_ms_ < (shows_progress() ? 100 : 5000)) return;
  shown_ms_ = mono_clock_ms();
  if (shows_progress()) return show_progress(line);
  fmt::print(stderr, "{}\n", printable(line));
}

void Progress::show(std::string_view step, int64_t done, int64_t total, int64_t bytes) {
  if (step != step_) {
    step_ = step;
    step_began_ms_ = mono_clock_ms();
    bytes_before_ = bytes;
  }
  std::string line(step);
  if (total > 0) line += fmt::format(": {}%", static_cast<int>(std::clamp(100.0 * done / total, 0.0, 100.0)));
  if (bytes > 0) line += (total > 0 ? ", " : ": ") + size_text(bytes);
  if (const int64_t ms = mono_clock_ms() - step_began_ms_; ms >= 1000 && bytes > bytes_before_)
    line += fmt::format(", {}/s", size_text((bytes - bytes_before_) * 1000 / ms));
  show(line);
}

}  // namespace weir::cli
