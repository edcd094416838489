#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weir {

/// A duration as Prometheus writes it ("1h30m", "500ms", "0"), in milliseconds. nullopt for anything else, and for more
/// than 292 years.
std::optional<int64_t> parse_prometheus_duration(std::string_view text);
/// The shortest such text. Precondition: `ms` is not negative.
std::string duration_text(int64_t ms);

}  // namespace weir
