#pragma once
#include <string>
#include <string_view>

#include "base/util/result.h"

namespace weir::processor {

/// The script of a job as Apache Flink runs it, with the same rows: tables get the options that Weir fills in itself
/// (the brokers, where reading begins, a watermark that moves with every record), and times are in UTC unless the
/// script says otherwise. A password from a secret file becomes `***`. Errors: as parse_script().
Result<std::string> flink_script(std::string_view script, const std::string& bootstrap);

}  // namespace weir::processor
