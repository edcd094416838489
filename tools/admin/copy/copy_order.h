#pragma once
#include <functional>

#include "base/util/result.h"

namespace weir::copy {

/// The order in which a mirror or a restore fills a cluster. Each step relies on those before it.
struct CopyOrder {
  using Step = std::function<Status()>;

  Step rights{};   // ACLs and quotas hold before anything appears that they guard
  Step schemas{};  // a reader finds the schema of every record
  Step topics{};   // with their mark, so they take no writes yet
  Step groups{};   // a group has its offsets before the topics are opened
  Step open{};     // the topics become the applications' own; a mirror leaves this to its cutover

  /// Skips the steps that are unset, and ends at the first error.
  Status run() const {
    for (const Step* step : {&rights, &schemas, &topics, &groups, &open})
      if (*step) TRY((*step)());
    return {};
  }
};

}  // namespace weir::copy
