#pragma once
#include <string>
#include <string_view>

namespace weir::cli {

/// The value of a record in one of Weir's topics that hold secrets (OwnTopic::Readers::secret), with `***` for them.
std::string shown_own_record(std::string_view value);

}  // namespace weir::cli
