#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace weir {

/// The topic setting that decides what may happen to the histories of entities (docs/use/events.md).
inline constexpr const char* kEntitiesSetting = "weir.entities";

enum class Histories : uint8_t {
  undecided,  // the first append makes them whole
  whole,      // a change that would cut one is refused
  partial,    // events may go, and a read returns what is left
};

/// `settings` are the topic's own.
template <class Settings>
Histories histories_of(const Settings& settings) {
  const auto set = settings.find(kEntitiesSetting);
  if (set == settings.end() || set->second == "auto") return Histories::undecided;
  return set->second == "whole" ? Histories::whole : Histories::partial;
}

/// The last sentence of each refusal that protects the histories.
inline std::string accept_partial_histories(std::string_view topic) {
  return "To accept incomplete histories, run `weir topic alter " + std::string(topic) + " -c weir.entities=partial`.";
}

}  // namespace weir
