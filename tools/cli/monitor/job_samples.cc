#include "tools/cli/monitor/job_samples.h"

#include <fmt/format.h>

#include "base/text/printable.h"
#include "processor/host/link/registries.h"
#include "processor/monitor/results/result_topic.h"
#include "tools/admin/client/registry_transport.h"
#include "tools/admin/manage/records/record_decoder.h"
#include "tools/admin/manage/records/record_search.h"

namespace weir::cli {

namespace {

bool has_outside_registry(const processor::Format& format) {
  const processor::RegistryOptions* registry = processor::registry_of(format);
  return registry != nullptr && !registry->url.empty();
}

}  // namespace

std::vector<processor::monitor::ResultTable> result_tables(client::Client& client, const processor::CompiledJob& plan,
                                                           const processor::monitor::ResultJob& job) {
  const processor::host::Registries registries{client::registry_transport(client.options())};
  std::vector<processor::monitor::ResultTable> tables = processor::monitor::ResultTable::of(
      registries.for_reading(plan), job);
  // The script may be another user's, which must not choose the addresses that this machine calls.
  std::erase_if(tables, [&](const processor::monitor::ResultTable& table) {
    const processor::Table& written = plan.outputs[table.output].table;
    if (!has_outside_registry(written.format) && !(written.key_format && has_outside_registry(*written.key_format)))
      return false;
    fmt::print(stderr,
               "weir: the schemas of topic {} are in a registry outside the cluster, so the test leaves it out\n",
               printable(table.topic));
    return true;
  });
  return tables;
}

Result<int64_t> add_result_samples(client::Client& client, std::vector<processor::monitor::ResultTable> tables,
                                   int64_t from_ms, processor::SeriesStore& store) {
  const std::string topic = tables.front().topic;
  if (const auto found = client.topic(topic, false); !found)
    return auth::is_denial(found.code()) ? Result<int64_t>(found.error()) : INT64_MAX;
  const uint64_t source = std::hash<std::string>()(topic);
  store.read_from(source);
  store.name_source(source, topic);
  processor::monitor::ResultTopic reader(std::move(tables));
  processor::monitor::JobSuccession jobs;
  reader.begin(jobs, false);

  schema::RegistryClient registry(client::registry_transport(client.options()));
  manage::RecordDecoder unused(registry, topic, manage::Form::automatic, manage::Form::automatic);
  const manage::RecordQuery query{.topic = topic,
                                  .from = {manage::RecordBound::Kind::time, std::max<int64_t>(from_ms, 0)},
                                  .seeks = true,
                                  .order = manage::RecordOrder::fetched,
                                  .uncommitted = true};
  Status read;
  const auto take = [&](PartitionId, const wire::RecordView& record) {
    read = reader.read(record, {&store, &jobs});
    return read.ok();
  };
  TRY(manage::RecordSearch(client, query, unused).run(take, [] {}));
  if (!read) return read.error();
  return reader.first_end_ms();
}

}  // namespace weir::cli
