#pragma once
#include <optional>
#include <string>

#include "processor/formats/parquet/parquet_writer.h"
#include "processor/formats/rows/part_row.h"

namespace weir::processor {

/// The rows of a part file that are still in memory. Those for Parquet are encoded in runs, so that a quiet partition
/// needs no state for each column, and a busy one finds that state in the cache.
class PartBuffer {
 public:
  /// Without a schema, the rows are lines.
  explicit PartBuffer(const std::shared_ptr<const ParquetSchema>& schema) {
    if (schema) parquet_.emplace(schema);
  }

  void add(std::string_view row) { parquet_ ? pack_row(run_, row) : bytes_.append(row).push_back('\n'); }
  size_t run_bytes() const { return run_.size(); }
  enum class End : uint8_t { run, row_group, file };
  /// Errors: those of ParquetWriter::add().
  Status end(End what) {
    if (!parquet_) return {};
    for (std::string_view rows = run_; !rows.empty();) TRY(parquet_->add(unpack_row(rows), bytes_));
    what == End::run ? run_.clear() : std::string().swap(run_);
    if (what == End::row_group) parquet_->end_row_group(bytes_);
    if (what == End::file) {
      parquet_->finish(bytes_);
      parquet_.reset();
    }
    parquet_memory_ = parquet_ ? parquet_->memory_bytes() : 0;
    parquet_bytes_ = parquet_ ? parquet_->file_bytes() : 0;
    return {};
  }

  /// The next bytes of the file.
  const std::string& bytes() const { return bytes_; }
  void drop_bytes() { std::string().swap(bytes_); }

  size_t memory_bytes() const { return run_.capacity() + bytes_.capacity() + parquet_memory_; }
  /// About the size of the file, of which `stored` bytes were dropped. A run counts as it is.
  int64_t file_bytes(int64_t stored) const {
    return parquet_ ? static_cast<int64_t>(parquet_bytes_ + run_.size()) : stored + std::ssize(bytes_);
  }

 private:
  std::string run_, bytes_;
  size_t parquet_memory_ = 0, parquet_bytes_ = 0;
  std::optional<ParquetWriter> parquet_;
};

}  // namespace weir::processor
