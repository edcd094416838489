#pragma once
#include <string>

#include "base/io/child_process.h"
#include "processor/expr/function.h"

/// Functions that a script declares with CREATE FUNCTION and that run in a process of their own.
namespace weir::processor {

/// What the operator of a node allows.
struct UserFunctionHost {
  std::string directory;  // the only place that programs come from; empty: there are no such functions
  ChildLimits limits;
};
/// Set once, before any job runs.
void set_user_function_host(UserFunctionHost host);

/// The Function::name shared by all calls of user functions.
inline constexpr const char* kUserFunctionName = "CALL";

/// Binds a call as the parser leaves it, see ast::kUserFunction.
Result<ExprPtr> bind_user_function(CallSite site);

/// The row of a failure that no record is to blame for, such as a program that has crashed. It fails the job.
inline constexpr size_t kNoRow = SIZE_MAX;

}  // namespace weir::processor
