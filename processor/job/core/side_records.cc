#include "processor/job/core/side_records.h"

#include "base/util/check.h"
#include "base/wire/record_batch.h"
#include "processor/job/core/operator_graph.h"

namespace weir::processor {

namespace {

constexpr std::string_view kOwnHeaders = "weir.";

int output_with(const CompiledJob& job, const std::string& topic) {
  for (size_t o = 0; o < job.outputs.size(); ++o)
    if (!job.outputs[o].is_insert() && job.outputs[o].table.topic == topic) return static_cast<int>(o);
  return -1;
}

std::string copy_of(ConstBytes bytes) { return std::string(as_string(bytes)); }

}  // namespace

SideRecords::SideRecords(const CompiledJob& job) : job_(job) {
  for (const InputPlan& input : job.inputs)
    outputs_.push_back({output_with(job, input.unreadable_topic), output_with(job, input.late_topic)});
}

void SideRecords::add(int input, PartitionId partition, Offset offset, Kind kind, const std::string& reason) {
  CHECK(takes(input, kind), "there is no topic for the record", input);
  auto [it, is_new] = reasons_.try_emplace({input, partition, offset, kind}, reason);
  // In which order a record's rows fail depends on batch boundaries.
  if (!is_new && reason < it->second) it->second = reason;
}

void SideRecords::write(int input, PartitionId partition, const OriginPtr& origin, const Buffer& batches,
                        OperatorGraph& graph) {
  auto it = reasons_.lower_bound({input, partition, INT64_MIN, Kind::unreadable});
  auto more = [&] {
    return it != reasons_.end() && std::get<0>(it->first) == input && std::get<1>(it->first) == partition;
  };
  auto offset = [&] { return std::get<Offset>(it->first); };
  const std::string& topic = origin ? origin->topic : job_.inputs[static_cast<size_t>(input)].table.topic;
  wire::BatchIterator iterator(batches.bytes());
  while (more()) {
    auto batch = iterator.next();
    if (!batch) return;  // the others are in later batches
    if (batch->end_offset() <= offset()) continue;
    auto records = wire::RecordIterator::open(*batch);
    CHECK(records.ok(), "the batch has been read before", offset());
    while (more() && offset() < batch->end_offset()) {
      auto record = records->next();
      CHECK(record.has_value(), "the batch has been read before", offset());
      for (; more() && offset() == record->offset; it = reasons_.erase(it)) {
        OutputRow row;
        row.lane = int64_t{input} << 32 | partition;
        row.key_hash = static_cast<uint32_t>(row.lane);
        if (record->key) row.key = copy_of(*record->key);
        if (record->value) row.value = copy_of(*record->value);
        for (const wire::RecordHeaderView& h : record->headers()) {
          if (h.key.substr(0, kOwnHeaders.size()) == kOwnHeaders) continue;
          row.headers.push_back({std::string(h.key), h.value ? std::optional(copy_of(*h.value)) : std::nullopt});
        }
        row.headers.push_back({kErrorMessageHeader, std::move(it->second)});
        row.headers.push_back({kErrorTopicHeader, topic});
        row.headers.push_back({kErrorPartitionHeader, std::to_string(origin ? origin->partition : partition)});
        row.headers.push_back({kErrorOffsetHeader, std::to_string(record->offset)});
        row.headers.push_back({kErrorTimestampHeader, std::to_string(record->timestamp)});
        graph.sink(output(input, std::get<Kind>(it->first))).put(std::move(row));
      }
    }
  }
}

}  // namespace weir::processor
