#pragma once
#include <string>
#include <vector>

#include "processor/monitor/channels/message_template.h"

/// The files that a configuration names in `templates` travel at its end, as a second YAML document, so that every node
/// has them.
namespace weir::processor::alert {

/// The configuration that was read from `path`, with the files that match its patterns; relative ones start in its
/// folder. Anything else comes back as it is. Blocks. Errors: invalid_argument for files that cannot be read, or that
/// have more than 256 KiB in all.
Result<std::string> with_template_files(std::string text, const std::string& path);

/// The configuration itself.
std::string without_template_files(const std::string& text);
/// Errors: invalid_argument.
Result<std::vector<TemplateFile>> template_files_in(const std::string& text);

}  // namespace weir::processor::alert
