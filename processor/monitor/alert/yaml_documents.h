#pragma once
#include <string>
#include <vector>

#include <yaml-cpp/yaml.h>

#include "base/util/result.h"

namespace weir::processor::alert {

enum class Documents : uint8_t { first, all };

/// Parses YAML or JSON of at most a megabyte, and resolves its merge keys (`<<`). The result has one or more mappings;
/// empty documents are left out. Errors: invalid_argument with line and column; `what` names the kind of file.
Result<std::vector<YAML::Node>> parse_documents(const std::string& text, const char* what, Documents which);

}  // namespace weir::processor::alert
