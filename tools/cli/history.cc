#include "tools/cli/commands.h"

namespace weir::cli {

void add_history(Command&) {}

}  // namespace weir::cli
