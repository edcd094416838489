#pragma once
#include <string_view>

#include "processor/formats/lines/line_fields.h"

/// Finds the time and the level in a line whose layout is unknown.
namespace weir::processor {

/// The part of the line that looks like a time and begins in its first `within` bytes; empty if there is none.
std::string_view find_time(std::string_view line, size_t within);

/// One of trace, debug, info, warn, error and fatal; empty if no program is known to use this word for a level.
std::string_view level_of_word(std::string_view word);
/// The same for the priority of syslog.
std::string_view level_of_priority(int priority);

/// The highest level that a line in the notation of this one can have.
std::string_view highest_level(std::string_view line);

struct LeadingLevel {
  std::string_view level, message;
};
/// The parts of a line that begins with a level in capitals, as "SEVERE: a message" does; empty for any other.
LeadingLevel leading_level(std::string_view line);

/// Adds `time`, `level` and `message`, as far as the line has them. An indented line has no time.
void split_text(std::string_view line, LineFields& out);

}  // namespace weir::processor
