#include "processor/host/link/job_bridge.h"

#include <fmt/compile.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <deque>
#include <iterator>
#include <set>

#include "base/cluster/own_topics.h"
#include "base/util/check.h"
#include "base/util/gather.h"
#include "base/wire/record_batch.h"
#include "log/partition_log.h"
#include "log/producer_fence.h"
#include "processor/host/table/faults.h"
#include "processor/host/table/job_rights.h"
#include "processor/job/scan/scanned_rows.h"

namespace weir::processor::host {
namespace {

constexpr size_t kBatchBytesMax = 512 << 10;
constexpr size_t kJoinedBytesMax = 128 << 10;  // larger batches are worth a request of their own
constexpr Duration kAppendTimeout = std::chrono::minutes(10);
constexpr Duration kFenceTimeout = std::chrono::seconds(10);  // then the runner retries
constexpr ProducerEpoch kLastEpoch = INT16_MAX;
constexpr size_t kScanBytes = 1 << 20;
constexpr int32_t kFirstSequence = 1;  // 0 belongs to the fence

/// Passes a result from the shard to the worker, unless the caller is gone by then.
template <class R>
std::function<void(R)> on_worker(const BridgeEnds& ends, const Lifetime& caller, std::function<void(R)> done) {
  return [ends, done = caller.guard(std::move(done))](R result) {
    if (ends.over && *ends.over) return;
    ends.worker.post([done = done, result = std::move(result)]() mutable { done(std::move(result)); });
  };
}

/// Runs `task` on the shard, unless the job has ended there by then.
template <class F>
void on_shard(const BridgeEnds& ends, F task) {
  ends.node.runtime.post([over = ends.over, task = std::move(task)]() mutable {
    if (!over || !*over) task();
  });
}

Status require_read(const BridgeEnds& ends, const std::string& topic) {
  if (is_own_topic(topic)) TRY(require_open_topics({.reads = {topic}}));
  return ends.reader.require(auth::Operation::read, auth::ResourceType::topic, topic);
}

struct KnownTopic {
  Uuid id;
  std::vector<service::Bounds> partitions;
};

/// Gets the bounds of every partition of a topic.
void describe_all(BridgeEnds& ends, const std::string& topic, WallMillis timestamp,
                  std::function<void(Result<KnownTopic>)> done) {
  if (const Status allowed = require_read(ends, topic); !allowed) return done(allowed.error());
  const auto image = ends.node.topic(topic);
  if (!image) return done(Error(ErrorCode::unknown_topic_or_partition, "job", "there is no topic " + topic));
  auto with_id = [id = image->id, done = std::move(done)](Result<std::vector<service::Bounds>> all) {
    done(all ? Result<KnownTopic>(KnownTopic{id, std::move(*all)}) : Result<KnownTopic>(all.error()));
  };
  auto ask = [&](size_t i, auto answered) {
    ends.partitions.bounds({topic, static_cast<PartitionId>(i)}, timestamp, std::move(answered));
  };
  gather<service::Bounds>(image->partitions, ask, std::move(with_id));
}

}  // namespace

void BridgeSource::describe(const std::string& topic, int64_t timestamp_ms, Described done) {
  auto back = on_worker<Result<processor::TopicBounds>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, topic, timestamp_ms, back]() mutable {
    describe_all(ends, topic, timestamp_ms, [back](Result<KnownTopic> all) {
      if (!all) return back(all.error());
      processor::TopicBounds out{all->id, {}};
      for (const auto& b : all->partitions)
        out.partitions.push_back({b.log_start_offset, b.high_watermark, b.timestamp_offset});
      back(std::move(out));
    });
  });
}

void BridgeSource::look(const std::string& topic, Looked done) {
  auto back = on_worker<Result<processor::TopicShape>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, topic, back] {
    if (const Status allowed = require_read(ends, topic); !allowed) return back(allowed.error());
    const auto image = ends.node.topic(topic);
    if (!image) return back(ErrorCode::unknown_topic_or_partition);
    back(processor::TopicShape{image->id, image->partitions});
  });
}

void BridgeSource::list(const std::string& prefix, const Listed& done) {
  on_shard(ends_, [ends = ends_, prefix, back = on_worker(ends_, lifetime_, done)] {
    std::map<std::string, TopicShape> out;
    for (const std::string& name : ends.node.topic_names()) {
      if (!name.starts_with(prefix) || !ends.reader.may(auth::Operation::describe, auth::ResourceType::topic, name))
        continue;
      if (const auto image = ends.node.topic(name)) out[name] = {image->id, image->partitions};
    }
    back(std::move(out));
  });
}

void BridgeSource::committed(const std::string& group, const std::string& topic, const Committed& done) {
  on_shard(ends_, [ends = ends_, group, topic, back = on_worker(ends_, lifetime_, done)] {
    Status allowed = require_read(ends, topic);
    if (allowed) allowed = ends.reader.require(auth::Operation::describe, auth::ResourceType::group, group);
    allowed ? ends.partitions.committed(group, topic, back) : back(allowed.error());
  });
}

namespace {

using FetchBack = std::function<void(Result<processor::Source::Batches>)>;

void read_batches(const BridgeEnds& ends, const service::ReadPartition& target, Offset from, size_t bytes_max,
                  FetchBack back) {
  if (const Status allowed = require_read(ends, target.tp.topic); !allowed) return back(allowed.error());
  ends.partitions.read(target, from, bytes_max, [back = std::move(back)](Result<service::ReadBatches> r) {
    if (!r) return back(r.error());
    back(processor::Source::Batches{std::move(r->buffers), r->high_watermark, r->log_start_offset,
                                    std::move(r->shared)});
  });
}

bool is_compressed(ConstBytes batches) {
  const auto first = wire::BatchIterator(batches).next();
  return first && first->compression() != wire::Compression::none;
}

/// Batches in a segment of this node.
class StoredPart final : public processor::StoredBatches {
 public:
  /// `compressed` will tell whether they are.
  StoredPart(const BridgeEnds& ends, const service::ReadPartition& target, Offset from, log::StoredBatches batches,
             std::shared_ptr<std::atomic<bool>> compressed)
      : ends_(ends), target_(target), from_(from), batches_(std::move(batches)), compressed_(std::move(compressed)) {}
  size_t size() const override { return batches_.size; }
  Status read(Bytes into) override {
    const Status read = log::read_stored(batches_, into);
    if (read)
      *compressed_ = is_compressed(into);
    else  // The log reads them once more, to find out whether they are damaged. If so, the segment is repaired.
      on_shard(ends_, [ends = ends_, target = target_, from = from_, size = batches_.size] {
        ends.partitions.read(target, from, size, [](const Result<service::ReadBatches>&) {});
      });
    return read;
  }

 private:
  const BridgeEnds ends_;
  const service::ReadPartition target_;
  const Offset from_;
  const log::StoredBatches batches_;
  const std::shared_ptr<std::atomic<bool>> compressed_;
};

}  // namespace

/// Has leaders read the records where there are many at a time, and reads them here when a leader refuses. The more
/// often it does, the longer it is not asked again: it may have decoded them in vain.
class BridgeSource::Scans : public std::enable_shared_from_this<Scans> {
 public:
  Scans(BridgeEnds ends, ScannedJob job) : ends_(std::move(ends)), job_(std::move(job)) {}

  void read(const Scan& scan, const service::ReadPartition& target, Offset from, size_t bytes_max, FetchBack back) {
    Partition& partition = partitions_[{scan.input, target.tp.partition}];
    if (++partition.reads > kFirstReads) tried_inputs_.insert(scan.input);
    if (!tried_inputs_.contains(scan.input) || partition.reads_left > 0 || partition.has_little ||
        partition.within_batch) {
      partition.reads_left = std::max(0, partition.reads_left - 1);
      return read_here(partition, scan, target, from, bytes_max, std::move(back));
    }
    wire::WeirScanRequest::Scan asked;
    asked.job_id = job_.id;
    asked.plan = static_cast<int64_t>(job_.fingerprint);
    asked.input = static_cast<int32_t>(scan.input);
    asked.topic_id = target.topic_id;
    asked.topic = target.tp.topic;
    asked.partition = target.tp.partition;
    asked.from = from;
    asked.end_offset = scan.end_offset;
    asked.max_bytes = static_cast<int32_t>(bytes_max);
    job_.leaders->scan(std::move(asked), [self = shared_from_this(), &partition, scan, target, from, bytes_max,
                                          back = std::move(back)](std::optional<JobScanClient::Rows> rows) {
      if (rows && !rows->bytes.empty()) {
        partition = {};
        partition.has_little = self->is_little(rows->bytes);
        return back(Batches{{}, rows->high_watermark, rows->log_start_offset, {}, std::move(rows->bytes), rows->node});
      }
      partition.refusals = std::min(partition.refusals + 1, kRefusalsMax);
      partition.reads_left = (1 << partition.refusals) - 1;
      self->read_here(partition, scan, target, from, bytes_max, back);
    });
  }

 private:
  /// The job decodes the first records of an input by itself, so that a script that crashes on any record ends one
  /// node and not every leader. It asks for the next records before it has decoded the last ones.
  static constexpr int kFirstReads = 2;
  static constexpr int kRefusalsMax = 6;
  static constexpr size_t kRecordBytes = 100;  // about
  struct Partition {
    int64_t reads = 0;
    int refusals = 0;         // in a row
    int reads_left = 0;       // to be done here before the leader is asked again
    bool has_little = false;  // the last read brought few records
    // After stored batches, the job continues at an offset inside a batch of which it has no record yet. Only reads of
    // whole batches may follow: a leader's scan would leave out the records before that offset.
    bool within_batch = false;
    // Compressed records are decompressed once for all jobs, so they are read through Partitions::read().
    std::shared_ptr<std::atomic<bool>> compressed = std::make_shared<std::atomic<bool>>(false);
  };

  /// Whether the leader had few records to read. The size of its message does not tell: WHERE may have dropped most
  /// rows, and groups need the same for any number of records.
  bool is_little(ConstBytes scanned) const {
    if (scanned.size() < processor::kScannedHeaderBytes) return false;  // the job will refuse it
    const processor::ScannedRange range = processor::scanned_range(scanned);
    return static_cast<uint64_t>(range.end) - static_cast<uint64_t>(range.from) < job_.bytes_min / kRecordBytes;
  }

  void read_here(Partition& partition, const Scan& scan, const service::ReadPartition& target, Offset from,
                 size_t bytes_max, FetchBack back) {
    if (!*partition.compressed && give_stored(partition, scan, target, from, bytes_max, back)) return;
    read_batches(ends_, target, from, bytes_max,
                 [self = shared_from_this(), &partition, back = std::move(back)](Result<Batches> read) {
                   if (read) {
                     partition.within_batch = false;
                     partition.has_little = chain_size(read->buffers) < self->job_.bytes_min;
                     *partition.compressed = !read->buffers.empty() && is_compressed(read->buffers.front());
                   }
                   back(std::move(read));
                 });
  }

  /// Lets the job read the records from their file. False if they are not there.
  bool give_stored(Partition& partition, const Scan& scan, const service::ReadPartition& target, Offset from,
                   size_t bytes_max, const FetchBack& back) {
    auto stored = ends_.partitions.locate(target, from, scan.end_offset < 0 ? INT64_MAX : scan.end_offset, bytes_max);
    if (stored.parts.empty()) return false;
    Batches out{{}, stored.high_watermark, stored.log_start_offset};
    for (log::StoredBatches& part : stored.parts) {
      out.stored_next = part.next_offset;
      out.stored.push_back(std::make_shared<StoredPart>(ends_, target, from, std::move(part), partition.compressed));
      from = out.stored_next;
    }
    partition.within_batch = true;
    back(std::move(out));
    return true;
  }

  const BridgeEnds ends_;
  const ScannedJob job_;
  std::map<std::pair<size_t, PartitionId>, Partition> partitions_;  // by input
  std::set<size_t> tried_inputs_;
};

BridgeSource::BridgeSource(BridgeEnds ends, ScannedJob job)
    : ends_(ends), scans_(job.leaders ? std::make_shared<Scans>(ends, std::move(job)) : nullptr) {}

void BridgeSource::fetch(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, size_t bytes_max,
                         FetchDone done) {
  auto back = on_worker<Result<Batches>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, target = service::ReadPartition({topic, partition}, id), from, bytes_max, back] {
    read_batches(ends, target, from, bytes_max, back);
  });
}

void BridgeSource::scan(const Scan& scan, const std::string& topic, const Uuid& id, PartitionId partition, Offset from,
                        size_t bytes_max, FetchDone done) {
  if (!scans_) return fetch(topic, id, partition, from, bytes_max, std::move(done));
  auto back = on_worker<Result<Batches>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [scans = scans_, scan, target = service::ReadPartition({topic, partition}, id), from, bytes_max,
                   back] { scans->read(scan, target, from, bytes_max, back); });
}

namespace {

/// The value of a header: "FIRST" or "FIRST/SECOND".
class NumbersText {
 public:
  ConstBytes set(int64_t first) { return up_to(fmt::format_to(text_, FMT_COMPILE("{}"), first)); }
  template <class Number>
  ConstBytes set(int64_t first, Number second) {
    return up_to(fmt::format_to(text_, FMT_COMPILE("{}/{}"), first, second));
  }

 private:
  static constexpr size_t kDigits = 20;  // with the sign
  ConstBytes up_to(const char* end) const { return as_bytes(std::string_view(text_, end)); }
  char text_[2 * kDigits + 1];
};

int32_t sequence_after(int32_t sequence, int32_t records) {
  return static_cast<int32_t>((int64_t{sequence} + records) & INT32_MAX);
}

wire::RecordBatchBuilder::Options batch_options(WriterId writer, int32_t sequence) {
  return {.producer_id = writer.producer_id, .producer_epoch = writer.epoch, .base_sequence = sequence};
}

/// Takes rows from the front of `rows` until the batch is full.
void add_rows(wire::RecordBatchBuilder& batch, std::span<const processor::OutputRow>& rows,
              const std::string& job_header, WallMillis now, size_t full_bytes) {
  std::vector<wire::RecordHeaderView> headers = {
      {processor::kJobHeader, as_bytes(job_header)}, {processor::kSequenceHeader}, {processor::kWindowHeader}};
  const size_t own_headers = headers.size();
  NumbersText sequence, window;
  constexpr size_t kRecordOverhead = 128;  // approximate, including headers
  const size_t row_bytes = rows.front().value.size() + job_header.size() + kRecordOverhead;
  batch.reserve(std::min(rows.size() * row_bytes, full_bytes + row_bytes));
  for (; !rows.empty(); rows = rows.subspan(1)) {
    const processor::OutputRow& row = rows.front();
    if (batch.count() > 0 && batch.size_in_bytes() + row.value.size() >= full_bytes) break;
    headers.resize(own_headers);
    headers[1].value = row.lane == -1 ? sequence.set(row.sequence) : sequence.set(row.sequence, row.lane);
    headers[2].value = window.set(row.window_end_ms, row.key_hash);
    for (const processor::RecordHeader& h : row.headers)
      headers.push_back({h.key, h.value ? std::optional(as_bytes(*h.value)) : std::nullopt});
    batch.append(now, row.key ? std::optional(as_bytes(*row.key)) : std::nullopt,
                 row.deletes ? std::nullopt : std::optional(as_bytes(row.value)), headers);
  }
}

void parse_sequence(std::string_view text, int64_t& sequence, int64_t& lane) {
  const char* end = text.data() + text.size();
  auto slash = std::from_chars(text.data(), end, sequence);
  if (slash.ec == std::errc() && slash.ptr != end) std::from_chars(slash.ptr + 1, end, lane);
}

void parse_window(std::string_view text, int64_t& end_ms, uint64_t& key_hash) {
  const char* end = text.data() + text.size();
  auto slash = std::from_chars(text.data(), end, end_ms);
  if (slash.ec == std::errc() && slash.ptr != end) std::from_chars(slash.ptr + 1, end, key_hash);
}

/// Adds the rows of one job from offset `next` on to `written`, and moves `next` past the batches.
void scan(const BufferChain& bytes, const std::string& job_header, processor::WrittenRows& written, Offset& next) {
  next = service::each_record(bytes, next, [&](const wire::RecordView& record) {
    bool mine = false;
    int64_t sequence = 0, lane = -1, window_end_ms = INT64_MIN;
    uint64_t key_hash = 0;
    for (const auto& h : record.headers()) {
      if (!h.value) continue;
      std::string_view value = as_string(*h.value);
      if (h.key == processor::kJobHeader)
        mine = value == job_header;
      else if (h.key == processor::kSequenceHeader)
        parse_sequence(value, sequence, lane);
      else if (h.key == processor::kWindowHeader)
        parse_window(value, window_end_ms, key_hash);
    }
    if (mine) written.add(lane, sequence, window_end_ms, key_hash);
  });
}

/// Searches [from, until) of one output partition, all of it replicated, for the job's rows. A job writes no
/// transactions, and those of other producers must not hold the search up.
struct Scan : std::enable_shared_from_this<Scan> {
  Scan(BridgeEnds e, const service::ReadPartition& t, std::string h, Offset f, Offset u,
       std::function<void(Result<processor::WrittenRows>)> d)
      : ends(e), target(t.with_uncommitted()), header(std::move(h)), from(f), until(u), done(std::move(d)) {}
  void step() {
    if (from >= until) return done(written);
    ends.partitions.read(target, from, kScanBytes, [self = shared_from_this()](Result<service::ReadBatches> r) {
      if (!r && r.code() == ErrorCode::offset_out_of_range) return self->skip_deleted();
      if (!r) return self->done(r.error());
      scan(r->buffers, self->header, self->written, self->from);
      self->ends.node.runtime.defer([self] { self->step(); });
    });
  }
  void skip_deleted() {
    ends.partitions.bounds(target.tp, -1, [self = shared_from_this()](Result<service::Bounds> b) {
      if (!b) return self->done(b.error());
      // `from` is beyond the log's end: committed rows were lost, and the rest has been searched.
      if (b->log_start_offset <= self->from) return self->done(self->written);
      self->from = b->log_start_offset;
      self->step();
    });
  }
  BridgeEnds ends;
  service::ReadPartition target;
  std::string header;
  Offset from, until;
  std::function<void(Result<processor::WrittenRows>)> done;
  processor::WrittenRows written;
};

}  // namespace

/// The shard's half of the sink.
class BridgeSink::Writer : public std::enable_shared_from_this<Writer> {
 public:
  explicit Writer(BridgeEnds ends) : ends_(ends) {}

  /// The size at which a batch is full. It is set on the shard's thread, and also read on the worker's.
  std::atomic<size_t> full_bytes = kBatchBytesMax;

  struct Request {
    Buffer batch;
    std::function<void(Result<Offset>)> done;  // null except for the last batch of an append
  };

  struct Taken {
    std::vector<std::vector<processor::WrittenRows>> written;
    WriterId writer;
  };

  /// Gets a writer that no earlier host can have, then appends a fence to each partition: everything that earlier hosts
  /// wrote is below the log end it returns. Then searches that for the job's rows.
  void take_over(const std::string& job_id, std::vector<processor::Sink::Output> outputs,
                 std::function<void(Result<Taken>)> done) {
    ends_.checkpoints.next_writer(job_id, [self = shared_from_this(), job_id, outputs = std::move(outputs),
                                           done = std::move(done)](Result<WriterId> writer) mutable {
      if (self->closed_) return;
      if (!writer) return done(writer.error());
      self->writer_ = *writer;
      for (const auto& o : outputs)
        for (size_t p = 0; p < o.from.size(); ++p) self->lanes_[{o.topic, static_cast<PartitionId>(p)}].topic_id = o.id;
      auto shared = std::make_shared<const std::vector<processor::Sink::Output>>(std::move(outputs));
      auto ask = [&](size_t i, auto found) { self->take_over_output(shared, i, std::move(found)); };
      auto all = [self, job_id, shared,
                  done = std::move(done)](Result<std::vector<std::vector<processor::WrittenRows>>> found) {
        // The last epoch of a producer id can only fence the ones before it; the rows are written under a new id.
        if (found && self->writer_.epoch == kLastEpoch) return self->take_over(job_id, *shared, done);
        done(found ? Result<Taken>(Taken{std::move(*found), self->writer_}) : Result<Taken>(found.error()));
      };
      gather<std::vector<processor::WrittenRows>>(shared->size(), ask, std::move(all));
    });
  }

  void append(const TopicPartition& tp, Request request) {
    CHECK(writer_.producer_id != kNoProducerId, "rows before the outputs were taken over");
    lanes_[tp].waiting.push_back(std::move(request));
    pump(tp);
  }
  void close() { closed_ = true; }

 private:
  struct LanePart {
    Uuid topic_id;
    std::deque<Request> waiting;
    bool in_flight = false;
    int32_t sequence = kFirstSequence;  // differs from that of the next batch only with a deliberate bug
    std::optional<Error> failure;
  };

  void take_over_output(const std::shared_ptr<const std::vector<processor::Sink::Output>>& outputs, size_t i,
                        std::function<void(Result<std::vector<processor::WrittenRows>>)> found) {
    auto ask = [&](size_t p, auto answered) {
      const processor::Sink::Output& o = (*outputs)[i];
      service::ReadPartition target{{o.topic, static_cast<PartitionId>(p)}, o.id};
      ends_.partitions.append(
          target, log::make_producer_fence(writer_.producer_id, writer_.epoch), kFenceTimeout,
          [self = shared_from_this(), outputs, i, p, target, answered](Result<Offset> end) {
            if (self->closed_) return;
            if (!end) return answered(end.error());
            const processor::Sink::Output& output = (*outputs)[i];
            std::make_shared<Scan>(self->ends_, target, output.job_header, output.from[p], *end, answered)->step();
          });
    };
    gather<processor::WrittenRows>((*outputs)[i].from.size(), ask, std::move(found));
  }

  /// Re-encodes the records of `requests` as one batch that starts at `sequence`.
  Buffer join(const std::vector<Request>& requests, int32_t sequence) const {
    wire::RecordBatchBuilder joined(batch_options(writer_, sequence));
    for (const Request& r : requests) {
      auto records = wire::RecordIterator::open(*wire::RecordBatchView::parse(r.batch));
      while (auto record = records->next())
        joined.append(record->timestamp, record->key, record->value, record->headers());
    }
    return joined.build();
  }

  /// Sends one batch at a time, with the rows of as many requests as fit.
  void pump(const TopicPartition& tp) {
    LanePart& lane = lanes_[tp];
    if (lane.in_flight || lane.waiting.empty() || closed_) return;
    std::vector<Request> requests;
    for (size_t bytes = 0; !lane.waiting.empty(); lane.waiting.pop_front()) {
      bytes += lane.waiting.front().batch.size();
      if (!requests.empty() && bytes > std::min<size_t>(kJoinedBytesMax, full_bytes)) break;
      requests.push_back(std::move(lane.waiting.front()));
    }
    const bool as_it_is = requests.size() == 1 &&
                          wire::RecordBatchView::parse(requests[0].batch)->base_sequence() == lane.sequence;
    Buffer batch = as_it_is ? requests[0].batch : join(requests, lane.sequence);
    struct Part {
      std::function<void(Result<Offset>)> done;
      int32_t end;
    };
    std::vector<Part> parts;
    int32_t count = 0;
    for (Request& r : requests) {
      count += wire::RecordBatchView::parse(r.batch)->records_count();
      if (r.done) parts.push_back({std::move(r.done), count});
    }
    lane.in_flight = true;
    const int32_t first_sequence = lane.sequence;
    lane.sequence = sequence_after(lane.sequence, count);
    ends_.partitions.append(
        {tp, lane.topic_id}, std::move(batch), faults().rows_lost_at_new_leader ? Duration{} : kAppendTimeout,
        [self = shared_from_this(), tp, parts = std::move(parts), first_sequence](Result<Offset> base) {
          if (self->closed_) return;
          if (!base && faults().rows_lost_at_new_leader) {
            self->lanes_[tp].sequence = first_sequence;
            base = Offset{0};
          }
          LanePart& lane = self->lanes_[tp];
          lane.in_flight = false;
          // Only the last batch of an append has a callback. Later batches would fail with a sequence gap, so the first
          // error is kept.
          if (!base && !lane.failure) lane.failure = base.error();
          if (lane.failure) base = *lane.failure;
          for (const Part& p : parts) p.done(base ? Result<Offset>(*base + p.end) : Result<Offset>(base.error()));
          self->pump(tp);
        });
  }

  BridgeEnds ends_;
  WriterId writer_;
  bool closed_ = false;
  std::map<TopicPartition, LanePart> lanes_;
};

BridgeSink::BridgeSink(BridgeEnds ends) : ends_(ends), writer_(std::make_shared<Writer>(ends)) {}

int64_t BridgeSink::epoch() const { return writer_id_.producer_id * (kLastEpoch + 1) + writer_id_.epoch; }

void BridgeSink::close() {
  lifetime_.end();
  if (!writer_) return;
  ends_.node.runtime.post([writer = std::move(writer_)] { writer->close(); });
  writer_.reset();
}

void BridgeSink::open(const std::string& topic, Opened done) {
  if (!writer_) return;  // closed
  auto back = on_worker<Result<Topic>>(ends_, lifetime_, std::move(done));
  if (const Status allowed = require_open_topics({.writes = {topic}}); !allowed) return back(allowed.error());
  const std::string model = models_.contains(topic) ? models_.at(topic) : "";
  on_shard(ends_, [ends = ends_, writer = writer_, topic, model, back]() mutable {
    const auto on_created = [ends, writer, topic, back](ErrorCode code) mutable {
      if (code != ErrorCode::none) return back(Error(code, "job", "output topic " + topic));
      describe_all(ends, topic, -1, [ends, writer, topic, back](Result<KnownTopic> all) {
        if (!all) return back(all.error());
        // The other half is for the key and the headers of the last row.
        writer->full_bytes = std::min<size_t>(writer->full_bytes, ends.node.batch_bytes_max(topic) / 2);
        Topic out{all->id, {}};
        for (const auto& b : all->partitions) out.ends.push_back(b.high_watermark);
        back(std::move(out));
      });
    };
    const auto input = ends.node.topic(model);
    ends.node.ensure_topic(topic, on_created, input ? static_cast<int32_t>(input->partitions) : 1);
  });
}

void BridgeSink::take_over(const std::string& job_id, std::vector<Output> outputs, TakenOver done) {
  auto keep = [this, done = std::move(done)](Result<Writer::Taken> taken) {
    if (!taken) return done(taken.error());
    writer_id_ = taken->writer;
    done(std::move(taken->written));
  };
  auto back = on_worker<Result<Writer::Taken>>(ends_, lifetime_, std::move(keep));
  on_shard(ends_, [writer = writer_, job_id, outputs = std::move(outputs), back]() mutable {
    writer->take_over(job_id, std::move(outputs), back);
  });
}

void BridgeSink::append(const std::string& topic, PartitionId partition, const std::string& job_header,
                        std::span<const processor::OutputRow> rows, Appended done) {
  if (!writer_) return;
  auto back = on_worker<Result<Offset>>(ends_, lifetime_, std::move(done));
  // The batches are built here: the rows are in this thread's cache, and no client waits for this thread.
  const TopicPartition tp{topic, partition};
  int32_t& sequence = sequences_.try_emplace(tp, kFirstSequence).first->second;
  std::vector<Writer::Request> requests;
  for (std::span<const processor::OutputRow> left = rows; !left.empty();) {
    wire::RecordBatchBuilder batch(batch_options(writer_id_, sequence));
    add_rows(batch, left, job_header, ends_.worker.wall_now(), writer_->full_bytes);
    sequence = sequence_after(sequence, batch.count());
    requests.push_back({batch.build()});
  }
  CHECK(!requests.empty(), "an append without rows");
  requests.back().done = std::move(back);
  on_shard(ends_, [writer = writer_, tp, requests = std::move(requests)]() mutable {
    for (Writer::Request& r : requests) writer->append(tp, std::move(r));
  });
}

void BridgeStore::write_part(const std::string& job_id, uint64_t part, Buffer bytes, std::function<void(Status)> done) {
  auto back = on_worker<Status>(ends_, lifetime_, std::move(done));
  on_shard(ends_,
           [ends = ends_, job_id, part, bytes, back] { ends.checkpoints.write_part(job_id, part, bytes, back); });
}

void BridgeStore::read_part(const std::string& job_id, uint64_t part, std::function<void(Result<Buffer>)> done) {
  auto back = on_worker<Result<Buffer>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, job_id, part, back] { ends.checkpoints.read_part(job_id, part, back); });
}

void BridgeStore::write(const std::string& job_id, Buffer bytes, std::function<void(Status)> done) {
  auto back = on_worker<Status>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, job_id, bytes, back] { ends.checkpoints.write_checkpoint(job_id, bytes, back); });
}

void BridgeStore::read_latest(const std::string& job_id, std::function<void(Result<std::optional<Buffer>>)> done) {
  auto back = on_worker<Result<std::optional<Buffer>>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, job_id, back] { back(ends.checkpoints.last_checkpoint(job_id)); });
}

void BridgeStore::read_savepoint(const std::string& name,
                                 std::function<void(Result<processor::StoredSavepoint>)> done) {
  auto back = on_worker<Result<processor::StoredSavepoint>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, owner = owner_, name, back] { back(ends.checkpoints.savepoint(name, owner)); });
}

void BridgeStore::list_journal(const std::string& job_id, std::function<void(Result<std::vector<uint64_t>>)> done) {
  auto back = on_worker<Result<std::vector<uint64_t>>>(ends_, lifetime_, std::move(done));
  on_shard(ends_, [ends = ends_, job_id, back] { ends.checkpoints.list_journal(job_id, back); });
}

void BridgeStore::remove(const std::string& job_id, std::function<void(Status)> done) {
  // An empty value becomes a tombstone.
  write(job_id, Buffer(), std::move(done));
}

}  // namespace weir::processor::host
