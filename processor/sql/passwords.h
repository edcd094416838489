#pragma once
#include <string>
#include <string_view>

/// What people see of a job. Scripts should name files with their secrets, but URLs and Flink's options can hold some.
namespace weir::processor {

/// The text with `***` for the password in `scheme://user:password@host` and for parameters such as `password=…`.
std::string hide_url_passwords(std::string text);

/// The script with `***` for the passwords in the values of its options. Its queries stay as they are.
std::string hide_passwords(std::string_view script);

}  // namespace weir::processor
