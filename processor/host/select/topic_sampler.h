#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/schema/registry.h"
#include "base/service/node.h"
#include "processor/host/select/rows/cluster_tables.h"
#include "processor/sql/samples/line_sample.h"

namespace weir::processor::host {

/// Batches of one partition, of which the records from an offset on are sampled.
struct SampledBatches {
  BufferChain buffers;
  Offset from = 0;
};

/// Reads from the start and from the end of up to 16 partitions that have records, and from those of `also` that are in
/// the topic. On the event loop; waits while a partition has no leader. Errors: those of Partitions.
void read_sample(service::Node& node, service::Partitions& partitions, const std::string& topic,
                 const std::vector<RecordPlace>& also,
                 const std::function<void(Result<std::vector<SampledBatches>>)>& done);

/// Calls `take` with the records of the batches that count as the sample.
void each_sampled(const SampledBatches& batches, const std::function<void(const wire::RecordView&)>& take);

LineSample sampled_lines(const std::vector<SampledBatches>& sample);

/// Gives an assumed table its declaration for a script with these uses, and returns what that was inferred from. Not on
/// the event loop. Errors: the records seem to have schemas, and the registry does not answer.
Result<TopicSample> declare_from_sample(const std::vector<SampledBatches>& sample, const ColumnUses& uses,
                                        ClusterTable& table, schema::Registry* registry);

}  // namespace weir::processor::host
