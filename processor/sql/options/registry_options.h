#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/sql/syntax/ast.h"
#include "processor/table/table.h"

/// The options that all formats with a schema registry have. `name` is what follows the name of the format.
namespace weir::processor {

/// Adds the names that may have been meant to `names`, each after `before`.
bool is_registry_option(std::string_view name, const std::string& before, std::vector<std::string>& names);
/// No error quotes a secret.
Status apply_registry_option(const ast::Option& o, std::string_view name, RegistryOptions& registry,
                             std::string& schema);

}  // namespace weir::processor
