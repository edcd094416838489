#include "tools/cli/commands.h"

namespace weir::cli {

void add_health(Command&) {}

}  // namespace weir::cli
