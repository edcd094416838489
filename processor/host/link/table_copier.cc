#include "processor/host/link/table_copier.h"

#include "base/io/blocking_task.h"
#include "base/service/fault_scope.h"
#include "base/wire/record_batch.h"
#include "processor/sinks/files/file_source.h"
#include "processor/sinks/jdbc_reader.h"

namespace weir::processor {
namespace {

constexpr size_t kCopiedBatchBytes = 1 << 20;

Result<TableCopy> copy_all_rows(DatabaseReader& reader, size_t held_bytes, size_t bytes_max) {
  TableCopy out;
  std::optional<wire::RecordBatchBuilder> batch;
  size_t batch_bytes = 0;
  const auto end_batch = [&] {
    held_bytes += (out.batches[out.end] = Buffer::copy_of(batch->build())).size();
    batch.reset();
    batch_bytes = 0;
  };
  TRY(reader.scan([&](size_t, std::string_view row) -> Status {
    if (held_bytes > bytes_max) {
      return Error(ErrorCode::invalid_config, "job",
                   "its rows take more than " + std::to_string(bytes_max >> 20) +
                       " MiB; declare fewer columns, use a lookup join, or run a job with a larger "
                       "'weir.job.state.bytes.max'");
    }
    if (!batch) batch.emplace(wire::RecordBatchBuilder::Options{wire::Compression::zstd, 1, out.end});
    batch->append(0, std::nullopt, as_bytes(row));
    ++out.end;
    if ((batch_bytes += row.size()) >= kCopiedBatchBytes) end_batch();
    return {};
  }));
  if (batch) end_batch();
  return out;
}

/// The result of the task, if it has ended. An error names the table.
template <class T>
std::optional<Result<T>> take_for_table(io::BlockingTask<T>& task, const std::string& table) {
  std::optional<Result<T>> out = task.take();
  if (!out || *out) return out;
  return Error::complete(out->code(), "job", "table `" + table + "`: " + out->error().detail);
}

/// Reads one batch ahead.
FileFeed feed_of_files(const Table& table, const TableCopy& copy, const FileAccess& access) {
  const auto work = std::make_shared<io::BlockingTask<Buffer>>("job", service::FaultScope::current());
  const auto batches = std::make_shared<FileBatches>(table, copy, access, work->stop_token());
  return [work, batches, name = table.name, end = copy.end](Offset from) -> std::optional<Result<Buffer>> {
    const auto start = [&](Offset at) { work->start([batches, at] { return batches->read(at); }); };
    if (!work->is_started()) start(from);
    std::optional<Result<Buffer>> bytes = take_for_table(*work, name);
    if (!bytes || !*bytes) return bytes;
    const wire::RecordBatchView batch = *wire::RecordBatchView::parse(**bytes);
    if (batch.base_offset() != from) return std::nullopt;
    if (batch.end_offset() < end) start(batch.end_offset());
    return bytes;
  };
}

}  // namespace

size_t copy_bytes_max(const CompiledJob& job) {
  return static_cast<size_t>(job.state_bytes_max > 0 ? job.state_bytes_max : int64_t{1} << 30);
}

TableCopier table_copier(const CompiledJob& job, const FileAccess& access) {
  const auto copy = [access, zone = job.zone, bytes_max = copy_bytes_max(job)](const InputPlan& input,
                                                                               size_t held_bytes) -> PendingCopy {
    const auto work = std::make_shared<io::BlockingTask<TableCopy>>("job", service::FaultScope::current());
    work->start([=, stop = work->stop_token()] {
      if (input.table.has_files()) return survey_files(input, zone.get(), access, stop);
      return copy_all_rows(*make_database_reader(input.table, access, zone, stop), held_bytes, bytes_max);
    });
    return [work, name = input.table.name] { return take_for_table(*work, name); };
  };
  return {copy, [access](const Table& table, const TableCopy& survey) { return feed_of_files(table, survey, access); }};
}

}  // namespace weir::processor
