#pragma once

namespace weir::processor {

/// True on this thread while compile_stored() parses and binds a script that release 5c46bfa or 6ccb596 has stored.
/// What would then refuse the script, or give a plan that its state does not fit, has to do what those releases did.
bool compiles_released_script();

}  // namespace weir::processor
