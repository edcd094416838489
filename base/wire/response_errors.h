#pragma once
#include <cstdint>
#include <functional>
#include <string_view>

#include "base/util/error.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"

namespace weir::wire {

/// An error code of a response, which may be `none`, with the names in the structures around it.
struct ResponseError {
  ErrorCode code = ErrorCode::none;
  std::string_view message, topic, group;
  Uuid topic_id;
};

/// Visits every error code that `version` of the response has. They are found by the names of their fields.
void visit_response_errors(const Layout& layout, const void* response, int16_t version,
                           const std::function<void(const ResponseError&)>& visit);

}  // namespace weir::wire
