#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "base/util/result.h"

namespace re2 {
class RE2;
}

namespace weir::broker {

/// A client's regular expression for the names of topics or transactions, in RE2's syntax. It has to match a whole
/// name, which takes linear time.
class NamePattern {
 public:
  /// Errors: invalid_regular_expression, with the reason.
  static Result<NamePattern> parse(const std::string& text);
  bool matches(std::string_view name) const;

 private:
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace weir::broker
