#pragma once
#include <functional>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/config/dead_letter_keys.h"

namespace weir::config {

/// Why `topic` gets no dead letters, and the next step; empty if it gets them. `takes_letters` is the topic's setting,
/// and none if the topic does not exist. `of_broker` looks up a broker's setting.
inline std::string why_no_letters(const std::string& topic, std::optional<bool> takes_letters,
                                  const std::function<std::string(const char*)>& of_broker) {
  constexpr const char* kPrefixKey = "errors.deadletterqueue.topic.name.prefix";
  if (const std::string prefix = of_broker(kPrefixKey); !topic.starts_with(prefix))
    return fmt::format("The name of the dead-letter topic must begin with \"{}\". Choose another, or change {}.",
                       prefix, kPrefixKey);
  if (takes_letters.value_or(of_broker("errors.deadletterqueue.auto.create.topics.enable") == "true")) return "";
  return takes_letters ? fmt::format("The dead-letter topic does not allow them. Set {}=true on it.", kTakesLettersKey)
                       : fmt::format("The dead-letter topic does not exist. Create it with {}=true.", kTakesLettersKey);
}

}  // namespace weir::config
