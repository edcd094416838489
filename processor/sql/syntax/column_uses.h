#pragma once
#include <set>
#include <string>
#include <string_view>

namespace weir::processor {

/// What a script does with the columns and fields that it names, found without binding it. Names are followed through
/// aliases, but not told apart by their tables. Nobody has declared the type of a topic's field, so this decides
/// whether one with numbers in quotes is a number.
struct ColumnUses {
  std::set<std::string> named{};
  std::set<std::string> defined{};     // by AS
  std::set<std::string> ordered{};     // sorted, or compared by size; includes `as_number`
  std::set<std::string> as_number{};   // in arithmetic, or compared with a number
  std::set<std::string> as_text{};     // matched with a text, or given to a function of texts
  std::set<std::string> as_boolean{};  // a condition by itself, or compared with TRUE or FALSE

  /// Empty if the script cannot be parsed.
  static ColumnUses of(std::string_view script);
};

}  // namespace weir::processor
