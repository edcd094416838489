#pragma once
#include <string>
#include <string_view>

#include "base/config/properties.h"

namespace weir::config {

/// Replaces each ${PROVIDER:NAME} and ${PROVIDER:PATH:NAME} in `value` (KIP-421), with the providers that
/// config.providers declares in `settings`. Kafka's three classes are known: for the environment, a properties file
/// and a directory. A replacement is not searched again. Reads files, and blocks.
/// Errors: invalid_config, with the placeholder and the next step, where Kafka would leave it in the value.
Result<std::string> resolve_placeholders(std::string_view value, const Values& settings);
/// The file whose content `value` stands for, if it is a single placeholder of a directory's provider; else empty.
std::string file_of_placeholder(std::string_view value, const Values& settings);

}  // namespace weir::config
