#pragma once
#include <vector>

#include "base/views/problems.h"
#include "tools/cli/health/diagnosis_report.h"

namespace weir::cli {

/// Adds problems that only this command can see to a node's diagnosis and its document. The cluster's mutes apply to
/// them. Those above `info` become one incident with the effect of the first, which `headline` words.
Result<Diagnosis> with_own_problems(const Diagnosis& diagnosis, std::vector<service::ProblemView> own,
                                    const std::string& headline);

}  // namespace weir::cli
