#pragma once
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/objects/store.h"
#include "processor/sinks/file_access.h"
#include "processor/table/table.h"

namespace weir::processor {

struct ListedFile {
  std::string path;  // absolute, or s3://BUCKET/KEY
  uint64_t bytes = 0;
  WallMillis modified = 0;
  std::string etag{};
  // Known once it has been read.
  std::vector<uint64_t> hashes{};  // Each block of the file has one.
  Offset end = -1;                 // how many records it has, together with the files before it

  /// Without the scheme and the bucket, as Flink gives it.
  std::string plain_path() const;
};

Error file_has_changed(const ListedFile& file);

/// Finds and reads the files of a table, as far as FileAccess allows. Calls block. Only errors of S3 may be retriable.
class TableFiles {
 public:
  /// `table` must outlive it.
  TableFiles(const Table& table, FileAccess access, std::stop_token stop)
      : table_(table), access_(std::move(access)), stop_(std::move(stop)) {}

  /// In the order of their paths, with numbers by value.
  Result<std::vector<ListedFile>> list();
  Result<std::string> read(const ListedFile& file, uint64_t from, size_t bytes);
  /// For every loop over files or records. Errors: cancelled.
  Status check_stop();

 private:
  class Choice;
  /// Opens the store that has `path`: the whole file system, or the whole bucket.
  Status open_store_of(const std::string& path);

  const Table& table_;
  const FileAccess access_;
  const std::stop_token stop_;
  std::unique_ptr<objects::Store> store_;
  std::string store_root_;
  uint32_t checks_ = 0;
};

}  // namespace weir::processor
