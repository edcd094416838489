#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"

namespace weir::processor {

/// A page of the manual with its generated parts, which stand between `<!-- NAME -->` and `<!-- /NAME -->`, as the
/// tables in the code have them now. Errors: malformed, if a part has no place in the page.
Result<std::string> update_reference(std::string_view page);

}  // namespace weir::processor
