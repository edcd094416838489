#pragma once
#include <string>

namespace weir {

/// The text with `***` for the password in `scheme://user:password@host` and for parameters such as `password=…`.
/// The text need not be valid UTF-8.
std::string hide_url_passwords(std::string text);

}  // namespace weir
