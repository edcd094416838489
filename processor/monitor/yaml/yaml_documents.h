#pragma once
#include <string>
#include <vector>

#include <yaml-cpp/yaml.h>

#include "base/util/result.h"

namespace weir::processor::alert {

enum class Documents : uint8_t { first, all };

/// Parses YAML or JSON of at most a megabyte, and resolves its merge keys (`<<`). The result has the documents that are
/// not empty, which are mappings. There is at least one, unless `all` are read from a file that is commented out.
/// Errors: invalid_argument with line and column; `what` names the kind of file.
Result<std::vector<YAML::Node>> parse_documents(const std::string& text, const char* what, Documents which);
/// "LINE:COLUMN: what is wrong", with the likely cause, for what yaml-cpp has thrown about `text`.
std::string syntax_error(std::string_view text, const YAML::Exception& e);
/// Fails if a quote is never closed, which parse_documents() takes as a text up to the end of the file. Stored files
/// may have that mistake, so only new ones are checked.
Status check_quotes_closed(const std::string& text);

}  // namespace weir::processor::alert
