#pragma once
#include "base/service/routes.h"

/// For routes of tests that are not about rights.
namespace weir::service {

inline constexpr Permission kAnyRead = reads(auth::Operation::describe, kNoResource, auth::Quota::none);
inline constexpr Permission kAnyWrite = writes(auth::Operation::alter, kNoResource, auth::Quota::none);

}  // namespace weir::service
