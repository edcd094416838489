#include "tools/cli/commands.h"

namespace weir::cli {

void add_panel(Command&) {}

}  // namespace weir::cli
