#pragma once
#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/result.h"

namespace weir::processor {

/// The part of a job's state that does not fit into memory, on this node's disk: an ordered map from bytes to bytes. It
/// is scratch; what has to survive goes into checkpoints as files. Lives on the job's thread and blocks it.
///
/// The first error is final: from then on, nothing is read or written, and status() returns it.
class DiskState {
 public:
  virtual ~DiskState() = default;

  /// Adds bytes to a file of the checkpoint that open() will begin with.
  virtual Status restore_file(const std::string& name, ConstBytes bytes) = 0;
  /// Opens the restored files, or an empty state. Before that, nothing else may be called.
  virtual Status open() = 0;
  virtual const Status& status() const = 0;
  /// Called when what it returned makes no sense.
  virtual void fail(const std::string& why) = 0;

  /// Keys begin with the number of a table. Numbers are never used twice.
  uint64_t new_table() { return next_table_++; }
  /// A restored table.
  void know_table(uint64_t table) { next_table_ = std::max(next_table_, table + 1); }
  static std::string table_prefix(uint64_t table);

  /// False if there is no such key.
  virtual bool get(std::string_view key, std::string& value) = 0;
  virtual void put(std::string_view key, std::string_view value) = 0;
  virtual void drop_table(uint64_t table) = 0;

  /// Goes through a table in the order of the keys; sees what was written before it was made.
  class Cursor {
   public:
    virtual ~Cursor() = default;
    virtual bool at_end() const = 0;
    /// Valid until next().
    virtual std::string_view key() const = 0;
    virtual std::string_view value() const = 0;
    virtual void next() = 0;
  };
  virtual std::unique_ptr<Cursor> scan(uint64_t table) = 0;

  struct File {
    std::string name;
    uint64_t bytes = 0;
    bool never_changes = false;  // another file of this name has the same bytes
  };
  /// The current state as files, which stay until the next call. Only changed ones take time and space.
  virtual std::vector<File> freeze() = 0;
  virtual Result<Buffer> read_frozen(const std::string& name, uint64_t at, size_t bytes) = 0;

 private:
  uint64_t next_table_ = 1;
};

inline constexpr size_t kRocksMemoryBytes = 64 << 20;
/// A state in RocksDB, which takes about `memory_bytes` of memory. Empties the directory, and removes it at the end.
std::shared_ptr<DiskState> make_rocks_state(const std::string& directory, size_t memory_bytes = kRocksMemoryBytes);
/// The directories of states in `directory`, and their removal when nobody uses them any more.
std::vector<std::string> find_rocks_states(const std::string& directory);
void remove_rocks_states(const std::vector<std::string>& states);

}  // namespace weir::processor
