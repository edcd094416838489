#pragma once
#include <atomic>

#include "processor/host/select/rows/cluster_tables.h"
#include "tools/admin/client/client.h"

namespace weir::cli {

struct SelectOptions {
  bool json = false;
  bool follow = false;  // the tables of the cluster are also read beyond their present end
  bool avoids_exponents = false;
};

/// Prints the rows of a SELECT until its inputs end, or `stop` is set. `plan` is what `tables` compiles to.
Status run_select(client::Client& client, const processor::host::ClusterTables& tables, processor::CompiledJob plan,
                  SelectOptions options, const std::atomic<bool>& stop);

}  // namespace weir::cli
