#pragma once
#include <string>
#include <string_view>

/// Messages name the next command between backticks. It must work as it stands, so it talks to the same cluster.
namespace weir::cli {

/// `text` with `address` (" -b HOST:PORT" or " --dir DIR", then any " --command-config FILE") added to every command in
/// it that talks to a cluster. A --dir is also added to the subcommands of `weir cluster` that have none.
std::string with_address(std::string_view text, std::string_view address);

/// The address that this process was started with; empty if it was not given on the command line.
void set_address(std::string address);
/// `text` with that address.
std::string runnable(std::string_view text);

}  // namespace weir::cli
