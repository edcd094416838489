#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir {

enum class DurationStyle : uint8_t {
  prometheus,  // "1h30m", "500ms", "0"; at most 292 years
  command,     // the same, or a number of seconds
  flink,       // "10 s", "1 Minute", or a number of milliseconds
};
/// In milliseconds; nullopt for anything else.
std::optional<int64_t> parse_duration(std::string_view text, DurationStyle style = DurationStyle::prometheus);
/// The shortest text in Prometheus' style. Precondition: `ms` is not negative.
std::string duration_text(int64_t ms);
/// A size as Flink writes it: "128MB", "1 g", or a number of bytes. Units are powers of 1,024.
std::optional<int64_t> parse_memory_size(std::string_view text);

}  // namespace weir
