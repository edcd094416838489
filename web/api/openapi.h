#pragma once
#include <string>

#include "base/service/routes.h"

namespace weir::web {

/// All files *.openapi.yaml of the tree, as one stream of documents (embed.cmake).
extern const char* const kApiFragments;

/// Merges YAML documents into one JSON object. Throws if they are not YAML, or if two of them set the same value.
std::string merge_fragments(const std::string& yaml);

/// `GET /v1/openapi.json`
service::Route openapi_route();

}  // namespace weir::web
