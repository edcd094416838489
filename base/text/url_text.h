#pragma once
#include <string>
#include <string_view>

namespace weir {

/// The text as part of a URL's path or query (RFC 3986, section 2.1).
std::string url_encoded(std::string_view text);

}  // namespace weir
