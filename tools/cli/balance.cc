#include "tools/cli/commands.h"

namespace weir::cli {

void add_balance(Command&) {}

}  // namespace weir::cli
