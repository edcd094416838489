#pragma once
#include <string>

#include "base/util/result.h"
#include "tools/command/command.h"

namespace weir::cli {

/// Where a new password comes from.
class PasswordInput {
 public:
  struct Password {
    std::string text;
    bool generated = false;
  };

  void add_options(command::Command& command);
  /// Without an option it asks on a terminal, and else takes the first line of standard input. If there is none, or
  /// the answer is empty, it makes one up. Errors: invalid_argument.
  Result<Password> read(const std::string& user) const;

 private:
  std::string text_, file_;
  bool from_input_ = false, generate_ = false;
};

}  // namespace weir::cli
