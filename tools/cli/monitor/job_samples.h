#pragma once
#include <cstdint>
#include <vector>

#include "processor/monitor/results/result_series.h"
#include "tools/admin/client/client.h"

namespace weir::cli {

/// The results of a job, ready to be read through the client. Those that need a registry outside the cluster are
/// left out, with a message.
std::vector<processor::monitor::ResultTable> result_tables(client::Client& client, const processor::CompiledJob& plan,
                                                           const processor::monitor::ResultJob& job);

/// Adds the rows that were written to one topic since `from_ms` to the store, as a node does. `tables` has the results
/// of all jobs that write to it. Returns the time of the first sample, or INT64_MAX.
Result<int64_t> add_result_samples(client::Client& client, std::vector<processor::monitor::ResultTable> tables,
                                   int64_t from_ms, processor::SeriesStore& store);

}  // namespace weir::cli
