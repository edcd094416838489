#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/function.h"

namespace weir::processor {

struct FunctionFamily {
  const char* title;
  const std::vector<Function>& functions;
};
/// Every function, in the order of the documentation. Functions of one name are overloads.
const std::vector<FunctionFamily>& function_families();

// One for each file of this folder.
const std::vector<Function>& math_functions();
const std::vector<Function>& text_functions();
const std::vector<Function>& time_functions();
const std::vector<Function>& conditional_functions();
const std::vector<Function>& collection_functions();
const std::vector<Function>& regexp_functions();
const std::vector<Function>& json_functions();
const std::vector<Function>& encoding_functions();
const std::vector<Function>& hash_functions();
const std::vector<Function>& stamped_functions();

/// The function of this name (its first overload), or null. Names are upper case.
const Function* find_function(std::string_view name);
std::vector<std::string> function_names();
/// Binds a call of a function that exists: chooses the overload that takes the arguments and converts them.
Result<ExprPtr> bind_call(CallSite site);

}  // namespace weir::processor
