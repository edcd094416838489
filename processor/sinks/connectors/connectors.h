#pragma once
#include <string>
#include <utility>
#include <vector>

#include "processor/table/table.h"

namespace weir::processor {

#define WEIR_CONNECTOR(declare, make) OutsideConnector declare();
#include "processor/sinks/connectors/connectors.def"
#undef WEIR_CONNECTOR

inline bool for_all_options(const OutsideTable& /*table*/) { return true; }

/// An option without a default, whose values match in any letter case.
inline OutsideOption plain_option(const char* name, const char* text, OutsideOption::Form form = {},
                                  std::vector<const char*> values = {}) {
  return {.name = name, .text = text, .values = std::move(values), .form = form, .any_case = true};
}

inline OutsideOption password_option() {
  return plain_option("password", "the password itself, which is [never shown](#secrets)");
}

/// Why the options for a login and a client's certificate do not fit together; otherwise "".
std::string login_refusal(const OutsideTable& table, bool password_needs_user = true);

}  // namespace weir::processor
