#include "tools/cli/commands.h"

namespace weir::cli {

void add_transaction(Command&) {}

}  // namespace weir::cli
