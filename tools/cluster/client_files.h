#pragma once
#include <filesystem>
#include <string>
#include <string_view>

#include "tools/cluster/node_settings.h"

/// Files with a client's password.
namespace weir::cluster {

/// 24 random letters and digits, which need no quotes anywhere.
std::string new_password();

/// The value of sasl.jaas.config for SCRAM.
std::string scram_login(std::string_view user, std::string_view password);

/// A properties file in ASCII, because Java does not read them as UTF-8.
std::string java_properties(const Settings& settings);

/// Replaces the file at once with one that only its owner can read.
Status write_private_file(const std::filesystem::path& path, std::string_view text);

}  // namespace weir::cluster
