#include "processor/monitor/results/job_results.h"

#include "processor/host/link/registries.h"
#include "processor/host/table/job_rights.h"
#include "processor/monitor/results/result_topic.h"
#include "processor/monitor/results/result_views.h"

namespace weir::processor::monitor {

JobResults::JobResults(service::Node& node, Monitor& monitor) : node_(node), monitor_(monitor) {
  monitor.set_results(this);
}

std::vector<service::JobResultView> JobResults::on_job(const host::JobDefinition& definition, const CompiledJob& job) {
  const std::string& name = definition.name;
  const service::Access access = host::access_of(touches_of(job));
  monitor_.add_job(name, host::scope_of(std::nullopt, &access));
  const auth::Rights owner = service::rights_of(node_, definition.owner);
  const auto plan = host::Registries::of(node_, owner, file_access).for_reading(job);
  for (const ResultTable& table : ResultTable::of(plan, {name, definition.id, definition.created_ms})) {
    tables_[name].push_back(table);
    renew_reader(table.topic);
    const SeriesWriters::Claim claim{name, table.topic, owner, definition.created_ms};
    monitor_.runtime().post([writers = monitor_.writers(), table = table.name, columns = table.metrics, claim] {
      for (const std::string& column : columns) writers->add(result_metric(table, column), claim);
    });
    monitor_.add_table(table.shown());
  }
  return describe_results(job, monitor_.metric_topics());
}

void JobResults::on_job_gone(const std::string& name) {
  monitor_.runtime().post([writers = monitor_.writers(), name] { writers->remove(name); });
  std::vector<std::string> topics;
  if (const auto gone = tables_.extract(name))
    for (const ResultTable& table : gone.mapped()) topics.push_back(table.topic);
  for (const std::string& topic : topics) renew_reader(topic);
  monitor_.remove_job(name, topics);
}

std::vector<service::SeriesTable> JobResults::tables() const {
  std::vector<service::SeriesTable> out;
  for (const auto& [job, of_job] : tables_)
    for (const ResultTable& table : of_job) out.push_back(table.shown());
  return out;
}

std::shared_ptr<RowReader> JobResults::reader_of(const std::string& topic) const {
  const auto found = readers_.find(topic);
  return found == readers_.end() ? nullptr : found->second;
}

void JobResults::renew_reader(const std::string& topic) {
  std::vector<ResultTable> found;
  for (const auto& [job, of_job] : tables_)
    for (const ResultTable& table : of_job)
      if (table.topic == topic) found.push_back(table);
  if (found.empty())
    readers_.erase(topic);
  else
    readers_[topic] = std::make_shared<ResultTopic>(std::move(found));
}

}  // namespace weir::processor::monitor
