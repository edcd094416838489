#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace re2 {
class RE2;
}

namespace weir::tls {

/// ssl.principal.mapping.rules (KIP-371), with RE2's regular expressions. Any thread may use it.
class PrincipalRules {
 public:
  /// Errors: invalid_config, with the rule.
  static Result<PrincipalRules> parse(std::string_view text);
  /// The user's name by the first rule whose pattern matches the whole subject; nothing if there is none.
  std::optional<std::string> apply(const std::string& subject) const;

 private:
  struct Rule {
    std::shared_ptr<const re2::RE2> pattern{};  // null: DEFAULT
    std::string replacement{};
    char letter_case = 0;  // 'L' or 'U'
  };
  std::vector<Rule> rules_;
};

}  // namespace weir::tls
