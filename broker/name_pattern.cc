#include "broker/name_pattern.h"

#include <re2/re2.h>

namespace weir::broker {

Result<NamePattern> NamePattern::parse(const std::string& text) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(256 << 10);  // also limits the time that compiling takes
  NamePattern pattern;
  pattern.compiled_ = std::make_shared<const RE2>(text, options);
  if (pattern.compiled_->ok()) return pattern;
  return Error(ErrorCode::invalid_regular_expression, "pattern",
               "`" + text + "` is not a valid regular expression: " + pattern.compiled_->error() + ".");
}

bool NamePattern::matches(std::string_view name) const {
  return RE2::FullMatch(re2::StringPiece(name.data(), name.size()), *compiled_);
}

}  // namespace weir::broker
