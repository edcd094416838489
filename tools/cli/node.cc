#include "tools/cli/commands.h"

namespace weir::cli {

void add_node(Command&) {}

}  // namespace weir::cli
