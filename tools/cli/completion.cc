#include "tools/cli/commands.h"

namespace weir::cli {

void add_completion(Command&) {}

}  // namespace weir::cli
