#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"
#include "processor/sql/syntax/ast.h"

namespace weir::processor {

/// The script of a job as Apache Flink runs it, with the same rows: tables get the options that Weir fills in itself
/// (the brokers, where reading begins, a watermark that moves with every record), and times are in UTC unless the
/// script says otherwise. A password from a secret file becomes `***`. Errors: as parse_script().
Result<std::string> flink_script(std::string_view script, const std::string& bootstrap);

/// The text between quotes.
std::string sql_literal(std::string_view text);
/// False for the options of a table that only Weir has, and that can be left out.
bool is_flink_option(std::string_view key);
/// The options by which a table has to tell Flink where the cluster's own schema registry is.
std::vector<std::string> missing_registry_urls(const std::vector<ast::Option>& options);
std::string guessed_registry_url(const std::string& bootstrap);

}  // namespace weir::processor
