#pragma once
#include <string>
#include <string_view>

#include "base/http/url_passwords.h"

/// What people see of a job. Scripts should name files with their secrets, but URLs and Flink's options can hold some.
namespace weir::processor {

using weir::hide_url_passwords;

/// The script with `***` for the passwords in the values of its options. Its queries stay as they are.
std::string hide_passwords(std::string_view script);

}  // namespace weir::processor
