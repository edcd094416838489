#include "processor/monitor/results/job_results.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "processor/host/jobs/job_rights.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor::monitor {
namespace {

class TablesOfTopic final : public RowReader {
 public:
  explicit TablesOfTopic(JobResults::Tables tables) : tables_(std::move(tables)) {}

  uint64_t hash() const override {
    Labels text;
    for (const auto& table : tables_)
      text.push_back({table->name, fmt::format("{} {}", fmt::join(table->columns.keys, ","),
                                               fmt::join(table->columns.metrics, ","))});
    return hash_labels(text);
  }
  /// With several tables in one topic, a batch may hold another table's rows.
  bool skip_if_too_old(SeriesStore& store, const wire::RecordBatchView& batch) const override {
    return tables_.size() == 1 && tables_[0]->skip_if_too_old(store, batch);
  }
  void read(std::string_view json, WallMillis written_ms, SeriesStore* store,
            std::vector<service::SeriesRow>* shown) const override {
    const auto row = ResultRow::parse(json, written_ms);
    if (!row) return;
    for (const auto& table : tables_) {
      if (store) table->add(*store, *row);
      if (shown) shown->push_back(table->shown(*row));
    }
  }

 private:
  const JobResults::Tables tables_;
};

}  // namespace

JobResults::JobResults(service::Node& node, Monitor& monitor) : node_(node), monitor_(monitor) {
  monitor.set_results(this);
}

void JobResults::on_job(const host::JobDefinition& definition, const CompiledJob& job) {
  const std::string& name = definition.name;
  const service::Access access = host::access_of(touches_of(job));
  monitor_.add_job(name, host::scope_of(std::nullopt, &access));
  for (ResultTable& made : ResultTable::of(job, name)) {
    const auto table = tables_[name].emplace_back(std::make_shared<const ResultTable>(std::move(made)));
    const SeriesWriters::Claim claim{name, table->topic, service::rights_of(node_, definition.owner),
                                     definition.created_ms};
    monitor_.runtime().post([writers = monitor_.writers(), table, claim] {
      for (const std::string& column : table->columns.metrics) writers->add(table->metric_of(column), claim);
    });
    monitor_.add_table(table->shown());
  }
}

void JobResults::on_job_gone(const std::string& name) {
  monitor_.runtime().post([writers = monitor_.writers(), name] { writers->remove(name); });
  std::vector<std::string> topics;
  if (const auto gone = tables_.extract(name))
    for (const auto& table : gone.mapped()) topics.push_back(table->topic);
  monitor_.remove_job(name, topics);
}

std::vector<service::SeriesTable> JobResults::tables() const {
  std::vector<service::SeriesTable> out;
  for (const auto& [job, of_job] : tables_)
    for (const auto& table : of_job) out.push_back(table->shown());
  return out;
}

std::shared_ptr<const RowReader> JobResults::reader_of(const std::string& topic) const {
  Tables found;
  for (const auto& [job, of_job] : tables_)
    for (const auto& table : of_job)
      if (table->topic == topic) found.push_back(table);
  return found.empty() ? nullptr : std::make_shared<TablesOfTopic>(std::move(found));
}

}  // namespace weir::processor::monitor
