#include "processor/host/select/topic_sampler.h"

#include "base/util/gather.h"

namespace weir::processor::host {
namespace {

constexpr size_t kSampledPartitionsMax = 16;
// These limit one read.
constexpr Offset kSampledRecords = 500;
constexpr size_t kSampledBytes = 256 << 10;

struct SamplePlace {
  PartitionId partition;
  Offset from;
};

std::vector<SamplePlace> sample_places(const std::vector<service::Bounds>& bounds) {
  std::vector<SamplePlace> out;
  for (size_t p = 0, taken = 0; p < bounds.size() && taken < kSampledPartitionsMax; ++p) {
    const Offset start = bounds[p].log_start_offset, end = bounds[p].high_watermark;
    if (start >= end) continue;
    ++taken;
    out.push_back({static_cast<PartitionId>(p), start});
    if (end - start > kSampledRecords)
      out.push_back({static_cast<PartitionId>(p), std::max(start + kSampledRecords, end - kSampledRecords)});
  }
  return out;
}

/// The sample with the fields of its lines, if it is a log of text and the query names one of them. Other queries keep
/// the single column `value`.
std::optional<TopicSample> split_lines_for(const ColumnUses& uses, const TopicSample& records,
                                           const std::vector<SampledBatches>& sample) {
  std::set<std::string> unknown = uses.named;
  std::erase_if(unknown, [&](const std::string& name) { return uses.defined.contains(name); });
  for (const char* name : {"value", "key", "partition", "offset", "timestamp"}) unknown.erase(name);
  for (const SampledField& field : records.top().fields) unknown.erase(field.name);
  if (unknown.empty() || records.has_schema() || records.top().objects >= records.others()) return std::nullopt;
  const LineSample lines = sampled_lines(sample);
  TopicSample split = lines.split(lines.recognise());
  const auto is_named = [&](const SampledField& field) { return unknown.contains(field.name); };
  return std::ranges::any_of(split.top().fields, is_named) ? std::optional(std::move(split)) : std::nullopt;
}

}  // namespace

LineSample sampled_lines(const std::vector<SampledBatches>& sample) {
  LineSample out;
  for (const SampledBatches& batches : sample) {
    out.begin_run();
    each_sampled(batches, [&](const wire::RecordView& r) { out.add(r.value ? as_string(*r.value) : "", r.timestamp); });
  }
  return out;
}

void read_sample(service::Node& node, service::Partitions& partitions, const std::string& topic,
                 const std::vector<RecordPlace>& also,
                 const std::function<void(Result<std::vector<SampledBatches>>)>& done) {
  const std::optional<service::Topic> found = node.topic(topic);
  if (!found) return done(Error(ErrorCode::unknown_topic_or_partition, "sql", "there is no topic `" + topic + "`"));
  const auto read = [&partitions, topic, also, done](const Result<std::vector<service::Bounds>>& bounds) {
    if (!bounds) return done(bounds.error());
    std::vector<SamplePlace> places = sample_places(*bounds);
    for (const RecordPlace& place : also) {
      if (place.topic != topic || place.partition < 0 || place.partition >= std::ssize(*bounds)) continue;
      const service::Bounds& of = (*bounds)[static_cast<size_t>(place.partition)];
      if (place.offset >= of.log_start_offset && place.offset < of.high_watermark)
        places.push_back({place.partition, place.offset});
    }
    const auto read_one = [&](size_t i, const auto& answered) {
      const auto take = [answered, from = places[i].from](Result<service::ReadBatches> batches) {
        if (batches) return answered(SampledBatches{std::move(batches->buffers), from});
        // Retention may have been quicker.
        batches.code() == ErrorCode::offset_out_of_range ? answered(SampledBatches()) : answered(batches.error());
      };
      partitions.read(TopicPartition{topic, places[i].partition}, places[i].from, kSampledBytes, take);
    };
    gather<SampledBatches>(places.size(), read_one, done);
  };
  const auto ask_bounds = [&](size_t p, const auto& answered) {
    partitions.readable_bounds({topic, static_cast<PartitionId>(p)}, -1, answered);
  };
  gather<service::Bounds>(found->partitions, ask_bounds, read);
}

void each_sampled(const SampledBatches& batches, const std::function<void(const wire::RecordView&)>& take) {
  Offset count = 0;
  size_t bytes = 0;  // compressed batches hold far more than was read
  service::each_record(batches.buffers, batches.from, [&](const wire::RecordView& r) {
    if (++count > kSampledRecords || bytes > kSampledBytes) return;
    bytes += r.value ? r.value->size() : 0;
    take(r);
  });
}

Result<TopicSample> declare_from_sample(const std::vector<SampledBatches>& sample, const ColumnUses& uses,
                                        ClusterTable& table, schema::Registry* registry) {
  SchemaSample keys, values;
  TopicSample records;
  for (const SampledBatches& batches : sample) {
    records.begin_run();
    each_sampled(batches, [&](const wire::RecordView& r) {
      if (r.value) {
        values.add(as_string(*r.value));
        keys.add(r.key ? as_string(*r.key) : "");
      }
      records.add(r.value ? std::optional(as_string(*r.value)) : std::nullopt, r.timestamp);
    });
  }
  if (registry) {
    TRY_ASSIGN(const SchemaColumns of_values, values.columns(*registry, table.name + "-value"));
    if (!of_values.columns.empty()) {
      // A record whose key does not fit would give no row.
      TRY_ASSIGN(SchemaColumns of_keys,
                 keys.all_have_ids() ? keys.columns(*registry, table.name + "-key") : SchemaColumns());
      records.use_schemas(of_values, std::move(of_keys));
    }
  }
  const std::optional<TopicSample> split = split_lines_for(uses, records, sample);
  const TopicSample& columns = split ? *split : records;
  TopicSample::Declaration declared = columns.declaration(table.name, uses);
  table.sql = std::move(declared.sql);
  table.notes = std::move(declared.notes);
  table.sampled = std::ssize(records.records());
  table.time_column = columns.time_column();
  return records;
}

}  // namespace weir::processor::host
