#pragma once
#include <string>
#include <vector>

#include "base/schema/registry_client.h"

/// Reads a schema registry, the cluster's own or an outside one. Errors: those of RegistryClient.
namespace weir::manage {

/// "/subjects/NAME", and "/config/NAME" or, without a subject, "/config".
std::string subject_path(const std::string& subject);
std::string compatibility_path(const std::string& subject);

/// Both are sorted. `query` is that of the request.
Result<std::vector<std::string>> list_subjects(const schema::RegistryClient& registry, const std::string& query);
Result<std::vector<int32_t>> list_versions(const schema::RegistryClient& registry, const std::string& subject,
                                           const std::string& query = "");
/// Those of TOPIC-value and TOPIC-key that exist, in this order. A cluster without a registry has none.
Result<std::vector<std::string>> subjects_of_topic(const schema::RegistryClient& registry, const std::string& topic);

/// `version` is a number or "latest".
Result<schema::VersionDocument> subject_version(const schema::RegistryClient& registry, const std::string& subject,
                                                const std::string& version, const std::string& query = "");
/// For SUBJECT@VERSION, or SUBJECT and its latest version.
Result<schema::VersionDocument> named_version(const schema::RegistryClient& registry, const std::string& name);

/// The level that holds for the subject; without one, the default.
Result<std::string> compatibility_of(const schema::RegistryClient& registry, const std::string& subject);

/// The schema with a line for each field, so that versions can be compared line by line.
std::string schema_listing(const schema::VersionDocument& version);

}  // namespace weir::manage
