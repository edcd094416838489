#pragma once
#include <string>
#include <string_view>

namespace weir::processor {

/// What Flink SQL has instead of a function of another dialect; "" if nothing is known. `name` is in upper case.
std::string_view instead_of_function(std::string_view name);
/// The same for a type.
std::string_view instead_of_type(std::string_view name);
/// The same for a word or sign that has no meaning where it stands, as the end of an error message: "; …", or "".
std::string hint_instead_of(std::string_view word);
/// The same for the first word of a statement, or the one behind CREATE.
std::string hint_instead_of_statement(std::string_view word);

/// The ways to what Weir leaves to other systems.
inline constexpr const char* kRunOnFlink = "run this script on Flink, which can use Weir's topics";
std::string instead_of_connector(std::string_view name);

}  // namespace weir::processor
