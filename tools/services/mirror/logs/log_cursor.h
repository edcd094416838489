#pragma once
#include <functional>
#include <optional>

#include "base/wire/aborted_filter.h"
#include "tools/admin/client/consumer.h"

namespace weir::mirror {

/// One partition of either side.
class SideLog {
 public:
  struct Chunk {
    Buffer batches{};  // none if the offset is below `start`
    wire::AbortedFilter aborted{};
    Offset start = 0;
    Offset last_stable = INT64_MAX;  // if a transaction is open
    Offset empty_until = 0;          // if Kafka has found nothing to return
  };

  virtual ~SideLog() = default;
  /// "orders-3 at the source"
  virtual std::string title() const = 0;
  virtual Result<Offset> start() = 0;
  virtual Result<Offset> end() = 0;
  /// Waits a moment if there is nothing to return.
  virtual Result<Chunk> fetch(Offset from, bool committed) = 0;
  /// Returns the batch's first offset, or kNoOffset.
  virtual Result<Offset> append(const Buffer& batch) = 0;
};

/// One partition's part of a poll. `position` is the consumer's, which knows of this response.
SideLog::Chunk chunk_of(const Buffer& batches, const client::Consumer::Fetched& response,
                        const client::Consumer::Position& position);

/// Retries as its client does.
class ClientLog final : public SideLog {
 public:
  ClientLog(client::Client& client, TopicPartition tp, const char* where)
      : client_(client), tp_(std::move(tp)), where_(where) {}

  std::string title() const override { return tp_.to_string() + " " + where_; }
  Result<Offset> start() override { return offset_at(-2); }
  Result<Offset> end() override { return offset_at(-1); }
  Result<Chunk> fetch(Offset from, bool committed) override;
  Result<Offset> append(const Buffer& batch) override;

  std::function<void(Offset from)> on_fetch{};

 private:
  Result<Offset> offset_at(int64_t timestamp);

  client::Client& client_;
  TopicPartition tp_;
  const char* where_;
};

/// A record outside a transaction counts as committed.
enum class Fate : uint8_t { committed, aborted, undecided };

/// Reads the range [from, end) of a log, either by batches or by records. Skips what is deleted, and holds one fetch.
class LogCursor {
 public:
  LogCursor(SideLog& log, Offset from, Offset end) : log_(log), from_(from), next_(from), end_(end) {}

  /// These move to the first one, or the next. Markers are batches, but not records.
  Status next_batch();
  Status next_record();
  Status next_committed();

  bool done() const { return !batch_; }
  const wire::RecordBatchView& batch() const { return *batch_; }
  const wire::RecordView& record() const { return record_; }
  Fate fate() const { return fate_; }
  /// Returns the current record's offset, or the end of the range.
  Offset offset() const { return done() ? end_ : record_.offset; }
  /// The log's start at the last fetch.
  Offset log_start() const { return chunk_.start; }
  size_t bytes_held() const { return chunk_.batches.size() + (records_ ? records_->decompressed_bytes() : 0); }

 private:
  Status fetch(int attempt);

  SideLog& log_;
  Offset from_, next_, end_;
  SideLog::Chunk chunk_;
  bool stable_ = true;  // the chunk lies below the last stable offset
  wire::BatchIterator batches_{{}};
  std::optional<wire::RecordBatchView> batch_;
  std::optional<wire::RecordIterator> records_;
  wire::RecordView record_;
  Fate fate_ = Fate::committed;
};

/// Whether the batch shows readers anything new: it has records, or it commits a transaction.
bool adds_records(const wire::RecordBatchView& batch, Fate fate);
/// The first such batch in [from, end), if there is one.
Result<std::optional<Offset>> first_write(SideLog& log, Offset from, Offset end);
Result<int64_t> count_committed(SideLog& log, Offset from, Offset end);

}  // namespace weir::mirror
