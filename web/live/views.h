#pragma once
#include "base/service/backend.h"

namespace weir::web {

using namespace service;  // NOLINT(google-build-using-namespace): everything here is about its views

}  // namespace weir::web
