#pragma once
#include "base/schema/registry_transports.h"
#include "tools/admin/client/client.h"
#include "tools/services/mirror/state/state.h"

/// How the credentials for a source get from the command to the nodes. They travel as text: a node opens no file,
/// resolves no placeholder and adds none of its own settings for a mirror.
namespace weir::mirror {

/// The keys of Definition::secrets that concern the registry begin with this.
inline constexpr std::string_view kRegistrySecrets = "registry.";

/// In the command: a client's settings, with the contents of the files that they name. Errors: invalid_config.
Result<config::Values> portable_settings(const client::Security& security);
Result<config::Values> portable_settings(const schema::OutsideRegistry& registry);

/// On a node. Errors: invalid_config for whatever portable_settings() would not have returned.
Result<std::shared_ptr<const client::Security>> source_security(const Properties& secrets);
/// Empty if the secrets name no registry.
Result<schema::Transport> source_registry_of(const Properties& secrets);
/// The registry's first address, without credentials; empty if there is none.
std::string shown_registry(const Properties& secrets);
/// Errors: invalid_argument.
Result<std::vector<io::Endpoint>> bootstrap_of(const Definition& definition);
/// Remembers the brokers that the source's metadata names. Returns whether any was new.
bool learn_brokers(Definition& definition, const wire::MetadataResponse& metadata);
/// An error as a clause. The usual next steps are left out, because they concern this cluster and not the source.
std::string source_failure(const Error& error);

}  // namespace weir::mirror
