#pragma once
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/service/partitions.h"
#include "processor/formats/schema_source.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor::monitor {

/// The input of the jobs in these tests. `wall_calls` has the event time as a TIMESTAMP in the job's zone.
inline constexpr const char* kCalls = R"(
CREATE TABLE calls (ts BIGINT, host STRING, code INT, x INT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et)
  WITH ('connector' = 'kafka', 'topic' = 'calls', 'format' = 'json');
CREATE TABLE wall_calls (ts BIGINT, host STRING, code INT, x INT, et AS CAST(TO_TIMESTAMP_LTZ(ts, 3) AS TIMESTAMP(3)),
  WATERMARK FOR et AS et) WITH ('connector' = 'kafka', 'topic' = 'calls', 'format' = 'json');
)";

/// A subject that takes any schema.
class SchemasInMemory final : public SchemaSource {
 public:
  Result<schema::SchemaPtr> by_id(schema::SchemaId id) override { return all_.at(static_cast<size_t>(id - 1)).schema; }
  Versions versions(bool /*needed*/) override { return all_; }
  Result<schema::SchemaId> id_of(schema::Kind kind, const std::string& text) override {
    TRY_ASSIGN(const schema::SchemaPtr parsed, schema::parse(kind, text));
    for (const schema::Registry::Entry& known : all_)
      if (known.schema->text(false) == parsed->text(false)) return known.id;
    all_.push_back({static_cast<schema::SchemaId>(all_.size() + 1), parsed});
    return all_.back().id;
  }

 private:
  Versions all_;
};

/// Throws if the script does not compile. Only the values of its outputs may have a registry.
inline std::shared_ptr<const CompiledJob> connected_plan(const std::string& script,
                                                         const std::shared_ptr<SchemaSource>& subject = nullptr) {
  auto job = compile(script);
  if (!job) throw std::runtime_error(job.error().message() + " in " + script);
  for (OutputPlan& output : job->outputs)
    if (RegistryOptions* registry = registry_of(output.table.format)) registry->source = subject;
  return std::make_shared<const CompiledJob>(std::move(*job));
}

struct WrittenRow {
  OutputRow row;
  std::string job_id;
  WallMillis written_ms = 0;
};

/// Runs the job over all records of its only input.
inline std::vector<WrittenRow> written_rows(const std::shared_ptr<const CompiledJob>& plan,
                                            const std::vector<std::string>& records, const std::string& job_id,
                                            WallMillis written_ms) {
  JobCore core(plan);
  core.set_partitions(0, std::vector<PartitionProgress>(1));
  Offset offset = 0;
  std::vector<JobCore::Record> input;
  input.reserve(records.size());
  for (const std::string& record : records) input.push_back({offset++, record});
  Status ran = core.add_records(0, 0, input);
  if (ran) ran = core.end_partition(0, 0);
  EXPECT_TRUE(ran.ok()) << ran.error().message();
  std::vector<WrittenRow> out;
  for (OutputRow& row : core.take_output()) out.push_back({std::move(row), job_id, written_ms});
  return out;
}

/// With the headers that a job gives its rows.
inline Buffer batch_of(const std::vector<WrittenRow>& rows) {
  wire::RecordBatchBuilder batch;
  for (const auto& [row, job_id, written_ms] : rows) {
    const std::string job = job_header_value(job_id, 0), window = fmt::format("{}/{}", row.window_end_ms, row.key_hash);
    const std::vector<wire::RecordHeaderView> headers = {{kJobHeader, as_bytes(job)},
                                                         {kWindowHeader, as_bytes(window)}};
    batch.append(written_ms, row.key ? std::optional(as_bytes(*row.key)) : std::nullopt,
                 row.deletes ? std::nullopt : std::optional(as_bytes(row.value)), headers);
  }
  return batch.build();
}

}  // namespace weir::processor::monitor
