#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tools/admin/backup/lock.h"
#include "tools/admin/backup/manifest.h"
#include "tools/admin/copy/catalog.h"

namespace weir::backup {

inline constexpr const char* kIndexObject = "index.weir";
inline constexpr const char* kUnfinishedObject = "unfinished.weir";
std::string manifest_name(int64_t number);

enum class ObjectKind : uint8_t { foreign, index, unfinished, manifest, blob, lock, draft };
ObjectKind kind_of_object(std::string_view name);

/// Whether an error of Repository is about the object, and not about reaching it.
inline bool is_damage(ErrorCode code) { return code == ErrorCode::not_found || code == ErrorCode::malformed; }

/// What a command wants to hear, and how fast it may go.
struct Watcher {
  std::function<void(const char* step, int64_t done, int64_t total, int64_t bytes)> progress = [](auto...) {};
  std::function<void(const std::string&)> warn = [](const auto&) {};
  int64_t bytes_per_second = INT64_MAX;
};

struct BackupSummary {
  int64_t number = 0;
  WallMillis time_ms = 0;
  std::string cluster_id{};
  int64_t topics = 0, partitions = 0, bytes = 0;
  std::vector<std::string> problems{};
  std::vector<Blob> damaged{};  // those that the problems are about
  copy::Breaks breaks{};

  static BackupSummary of(const Manifest& manifest);
  /// The names of the partitions that the cluster could not serve to their ends.
  std::vector<std::string> unread() const;
  void fields(auto& v) const {
    v.field("backup", number).field("time_ms", time_ms).field("cluster_id", cluster_id).field("topics", topics);
    v.field("partitions", partitions).field("bytes", bytes).field("problems", problems).field("unread", unread());
  }
};

/// The backups in a store, for one command. Whatever it reads is checked. Errors name the object: not_found if it is
/// missing, malformed if it is damaged, unsupported if a later release wrote it, and those of the store.
class Repository {
 public:
  explicit Repository(objects::Store& store, Watcher watcher = {})
      : store_(store), watcher_(std::move(watcher)), lock_(store) {}

  /// Reads the index and lists the objects. Call it first, or again after taking the lock.
  Status scan();
  /// The same, and fails if backups were never made here.
  Status scan_existing();
  /// In rising order, including backups whose manifest is missing.
  const std::vector<int64_t>& numbers() const { return numbers_; }
  Status check_number(int64_t number) const;
  /// Without the index, a backup may be missing from numbers().
  const Status& index_status() const { return index_status_; }
  /// Without foreign objects.
  const std::map<std::string, objects::Object>& objects() const { return objects_; }

  /// 0 stands for what an interrupted backup has left.
  Result<Manifest> manifest(int64_t number);
  /// Whether the listing has it, with its size.
  Status find(const Blob& blob) const;
  Result<std::string> get(const Blob& blob);
  Status put(const Blob& blob, std::string_view content);
  Status write_index(std::vector<int64_t> numbers);

  /// Reports progress, keeps the lock, and waits as long as the rate limit asks for `new_bytes`.
  Status advance(const char* step, int64_t done, int64_t total, int64_t new_bytes);
  int64_t written_bytes() const { return written_bytes_; }
  const Watcher& watcher() const { return watcher_; }
  objects::Store& store() { return store_; }
  RepositoryLock& lock() { return lock_; }

 private:
  objects::Store& store_;
  const Watcher watcher_;
  RepositoryLock lock_;
  std::vector<int64_t> numbers_;
  Status index_status_;
  std::map<std::string, objects::Object> objects_;
  std::string step_;
  int64_t step_bytes_ = 0, written_bytes_ = 0;
  double due_ms_ = 0;
};

/// "data/….weir is damaged", for one of the three codes.
Error fault_of_object(const std::string& name, ErrorCode code);
/// Also checks that it has exactly the manifest's partitions.
Result<copy::Catalog> catalog_of(const Manifest& manifest);

}  // namespace weir::backup
