#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/schema/registry.h"
#include "base/service/node.h"
#include "processor/host/select/cluster_tables.h"

namespace weir::processor::host {

/// Batches of one partition, of which the records from an offset on are sampled.
struct SampledBatches {
  BufferChain buffers;
  Offset from = 0;
};

/// Reads from the start and from the end of up to 16 partitions that have records. On the event loop; waits while a
/// partition has no leader. Errors: those of Partitions.
void read_sample(service::Node& node, service::Partitions& partitions, const std::string& topic,
                 const std::function<void(Result<std::vector<SampledBatches>>)>& done);

/// Gives an assumed table its declaration. Not on the event loop. Errors: the records seem to have schemas, and the
/// registry does not answer.
Status declare_from_sample(const std::vector<SampledBatches>& sample, ClusterTable& table, schema::Registry* registry);

}  // namespace weir::processor::host
