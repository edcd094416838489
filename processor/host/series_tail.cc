#include "processor/host/series_tail.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>

#include "base/wire/record_batch.h"
#include "processor/host/job_output_columns.h"
#include "processor/host/row_allowance.h"

namespace weir::processor::host {
namespace {

constexpr Offset kBacklogRecords = 2000;  // per partition: what a page shows when it opens
constexpr size_t kReadBytes = 1 << 20;
// After a failed read, and after more rows than a page can show.
constexpr Duration kPause = std::chrono::milliseconds(500);
// If a page sees less than a tenth of the rows anyway, a smaller sample will do.
constexpr Offset kFloodRecords = 10 * kBacklogRecords;
constexpr Duration kFloodPause = 4 * kPause;

/// Whether the text is an integer that a double cannot represent exactly.
bool is_integer_rounded(std::string_view number) {
  constexpr int64_t kExactMax = int64_t{1} << 53;
  int64_t value = 0;
  auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
  return error == std::errc() && end == number.data() + number.size() && (value > kExactMax || value < -kExactMax);
}

}  // namespace

/// Only `active`, `partitions` and `sink` change, on the shard's thread. The web thread reads the rest.
struct SeriesTails::Tail {
  std::string job;
  service::SeriesTable table;
  OutputColumns columns;
  bool active = true;
  size_t partitions = 0;  // that are read
  std::shared_ptr<service::SeriesSink> sink;

  service::SeriesRow row_of(const std::vector<processor::JsonField>& fields, WallMillis written_ms) const {
    service::SeriesRow row;
    row.job = job;
    row.table = table.table;
    row.keys.resize(columns.keys.size());
    row.metrics.resize(columns.metrics.size());
    const OutputColumns::Window window = columns.window_of(fields, written_ms);
    row.window_start_ms = window.start_ms;
    row.window_end_ms = window.end_ms;
    for (const auto& f : fields) {
      for (size_t i = 0; i < columns.keys.size(); ++i) {
        if (columns.keys[i] == f.name) row.keys[i] = f.kind == processor::JsonField::Kind::null ? "NULL" : f.text;
      }
      for (size_t i = 0; i < columns.metrics.size(); ++i) {
        if (columns.metrics[i] != f.name || f.kind != processor::JsonField::Kind::number) continue;
        row.metrics[i] = std::strtod(f.text.c_str(), nullptr);
        if (is_integer_rounded(f.text)) row.exact.emplace_back(static_cast<uint32_t>(i), f.text);
      }
    }
    return row;
  }

  std::vector<service::SeriesRow> parse(const BufferChain& buffers, Offset from) const {
    std::vector<service::SeriesRow> rows;
    for (const Buffer& b : buffers) {
      wire::BatchIterator batches(b);
      while (auto batch = batches.next()) {
        auto records = wire::RecordIterator::open(*batch);
        if (batch->is_control() || !records) continue;
        while (auto r = records->next()) {
          if (r->offset < from || !r->value) continue;
          auto fields = processor::parse_flat_json(as_string(*r->value));
          if (fields) rows.push_back(row_of(*fields, r->timestamp));
        }
      }
    }
    return rows;
  }
};

/// Reads one partition: each read starts the next one. The request in flight keeps the reader alive.
struct SeriesTails::Reader : std::enable_shared_from_this<Reader> {
  service::Partitions& partitions;
  io::Runtime& runtime;
  std::shared_ptr<Tail> tail;
  TopicPartition tp;
  Offset next = 0;
  bool flooded = false;
  RowAllowance allowance;
  std::unique_ptr<io::Timer> timer;
  Reader(service::Partitions& p, io::Runtime& r, std::shared_ptr<Tail> t, TopicPartition q)
      : partitions(p), runtime(r), tail(std::move(t)), tp(std::move(q)) {}
  void begin() {
    if (!tail->active) return;
    partitions.bounds(tp, -1, [self = shared_from_this()](Result<service::Bounds> b) {
      if (!b) return self->later();
      // What a page could not show in time is skipped. A topic that was created anew may end earlier.
      const Offset newest = std::max(b->log_start_offset, b->high_watermark - kBacklogRecords);
      self->flooded = self->next > 0 && newest - self->next > kFloodRecords;
      if (self->next < newest || self->next > b->high_watermark) self->next = newest;
      self->read();
    });
  }
  void later() {
    if (!tail->active) return;
    timer = std::make_unique<io::Timer>([self = shared_from_this()]() mutable {
      const auto reader = std::move(self);  // which owns the timer
      reader->begin();
    });
    runtime.arm_in(*timer, std::exchange(flooded, false) ? kFloodPause : kPause);
  }
  void read() {
    if (!tail->active) return;
    service::ReadTarget target(tp);
    target.may_skip = true;
    partitions.read(target, next, kReadBytes, [self = shared_from_this()](Result<service::ReadBatches> r) {
      if (!self->tail->active) return;
      r ? self->pass_on(std::move(r->buffers)) : self->later();
    });
  }
  /// Reads on when the web thread has parsed the rows, or has dropped them.
  void pass_on(BufferChain buffers) {
    struct ReadOn {
      std::shared_ptr<Reader> reader;
      bool pause;
      ReadOn(std::shared_ptr<Reader> r, bool p) : reader(std::move(r)), pause(p) {}
      ~ReadOn() {
        io::Runtime& shard = reader->runtime;
        shard.post([self = std::move(reader), pause = pause] { pause ? self->later() : self->read(); });
      }
    };
    const Offset from = next;
    size_t records = 0;
    for (const Buffer& b : buffers) {
      wire::BatchIterator batches(b);
      while (auto batch = batches.next()) {
        next = std::max(next, batch->end_offset());
        records += static_cast<size_t>(std::max(0, batch->records_count()));
      }
    }
    auto after = std::make_shared<const ReadOn>(shared_from_this(), !allowance.take(next - from, runtime.now()));
    if (!tail->sink) return;
    tail->sink->unparsed_rows(
        records, [tail = tail, buffers = std::move(buffers), from, after] { return tail->parse(buffers, from); });
  }
};

void SeriesTails::set_sink(std::shared_ptr<service::SeriesSink> sink) {
  sink_ = std::move(sink);
  for (auto& [job, tail] : tails_) {
    tail->sink = sink_;
    if (sink_) sink_->table(tail->table);
  }
}

void SeriesTails::follow(const std::string& job, const processor::CompiledJob& compiled) {
  forget(job);
  if (!sink_) return;
  for (size_t o : series_outputs(compiled)) {
    const processor::Table& table = compiled.outputs[o].table;
    auto tail = std::make_shared<Tail>();
    tail->job = job;
    tail->columns = output_columns(compiled, o);
    tail->table = {job, table.name, table.topic, tail->columns.keys, tail->columns.metrics};
    tail->sink = sink_;
    sink_->table(tail->table);
    tails_.emplace(job, tail);
  }
  start_readers();
}

/// Starts a chain of reads for each partition of the topics that have come to exist.
void SeriesTails::start_readers() {
  for (const auto& [job, tail] : tails_) {
    const auto topic = node_.topic(tail->table.topic);
    while (topic && tail->partitions < topic->partitions) {
      const TopicPartition tp{tail->table.topic, static_cast<PartitionId>(tail->partitions++)};
      std::make_shared<Reader>(partitions_, node_.runtime, tail, tp)->begin();
    }
  }
}

void SeriesTails::forget(const std::string& job) {
  auto [from, to] = tails_.equal_range(job);
  if (from == to) return;
  for (auto it = from; it != to; ++it) it->second->active = false;
  tails_.erase(from, to);
  if (sink_) sink_->drop(job);
}

void SeriesTails::clear() {
  for (auto& [job, tail] : tails_) tail->active = false;
  tails_.clear();
}

}  // namespace weir::processor::host
