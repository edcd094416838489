#pragma once
#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <memory>
#include <string>

namespace weir {

/// Older versions of RocksDB return a raw pointer, and newer ones only an owning one.
inline rocksdb::Status open_rocksdb(const rocksdb::Options& options, const std::string& directory,
                                    std::unique_ptr<rocksdb::DB>& db) {
#if ROCKSDB_MAJOR >= 10
  return rocksdb::DB::Open(options, directory, &db);
#else
  rocksdb::DB* opened = nullptr;
  rocksdb::Status status = rocksdb::DB::Open(options, directory, &opened);
  db.reset(opened);
  return status;
#endif
}

}  // namespace weir
