#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/objects/s3/bucket.h"
#include "base/util/buffer.h"
#include "base/util/open_file.h"

namespace weir::objects {

using s3::Object;

/// What Store::walk() calls. An error ends the walk.
struct Walk {
  std::function<Status(Object)> found;
  /// Whether the file or folder of this name is left out, with all that is below it.
  std::function<bool(const std::string&)> skips;
  /// Follows each entry, including those that are skipped.
  std::function<Status()> on_entry = [] { return Status(); };
  s3::ListLimits limits{};  // S3 reads the whole listing first
};

/// Whole objects in a folder or in S3, with names such as "data/0a1b". Calls block, and every error names the object.
/// Not thread-safe.
class Store {
 public:
  virtual ~Store() = default;
  /// Creates or replaces an object. It appears whole or not at all, and is durable on return. A process that is
  /// killed meanwhile may leave a draft in a folder: the name, a dot and six characters.
  virtual Status put(const std::string& name, std::string_view bytes) = 0;
  /// Errors: not_found only if the store says that there is no such object; malformed instead of reading much more
  /// than `bytes_max`.
  virtual Result<std::string> get(const std::string& name, size_t bytes_max) = 0;
  /// Exactly `bytes` bytes. Errors: also not_found if the object has an `etag`, and has changed since it was listed.
  virtual Result<std::string> get_range(const Object& object, uint64_t from, size_t bytes) = 0;
  /// Finds the object of this name, or those in the folder of this name and below it. "" finds all.
  virtual Status walk(const std::string& name, const Walk& walk) = 0;
  /// Succeeds if there is no such object.
  virtual Status remove(const std::string& name) = 0;

  /// What walk() finds, sorted by name.
  Result<std::vector<Object>> list(const std::string& name);
};

/// An object that grows, and that readers cannot see yet.
struct Draft {
  enum class State : uint8_t {
    open,
    closed,      // no bytes follow
    sealed,      // closed and durable
    publishing,  // an attempt may have succeeded
    published,
    missing  // neither the draft nor the published object exists
  };
  std::string path{};  // hidden
  std::string name{};  // once it is published
  State state = State::open;
  int64_t bytes = 0, durable_bytes = 0;
  std::string upload_id{};  // in S3
  std::vector<std::string> etags{};
};

/// A store with drafts. A call may be repeated after an error. Errors: also invalid_producer_epoch if a draft has lost
/// bytes, so that its writer has to return to its last checkpoint.
class DraftStore : public Store {
 public:
  /// Calls with different `worker`s, counted from 0, may run at the same time.
  virtual size_t workers() const = 0;
  /// Makes the draft's bytes durable, and a closed draft ready to be published.
  virtual Status sync(size_t worker, Draft& draft) = 0;
  /// Shows the whole object at once. Errors: not_found, perhaps because it is published already.
  virtual Status publish(size_t worker, const Draft& draft) = 0;
  virtual Result<bool> exists(size_t worker, const std::string& name) = 0;
  /// Creates an empty object, or gives it the present time.
  virtual Status touch(size_t worker, const std::string& name) = 0;
  /// Removes what is left of a draft, which may be published.
  virtual Status discard(size_t worker, const Draft& draft) = 0;

  /// Creates the `folder` for this writer's drafts. Lists what earlier writers have left, whose hidden paths begin with
  /// `path_start`, and whose file names begin with `name_start`.
  virtual Result<std::vector<Draft>> open(const std::string& folder, const std::string& path_start,
                                          const std::string& name_start) = 0;
  /// Removes that folder if it is empty. append() creates it again.
  virtual void tidy(const std::string& /*folder*/) {}
  /// Whether this writer sees the files of the one that had this folder of drafts.
  virtual Result<bool> shares(const std::string& /*folder*/) { return true; }
  /// Writes behind the first `draft.bytes`.
  virtual Status append(const Draft& draft, std::string_view bytes) = 0;
  /// Frees what the store holds for a draft that is sealed.
  virtual void release(const Draft& /*draft*/) {}
  /// Some more of another writer's open draft; `position` is the sum of the earlier results. Errors: not_found.
  virtual Result<std::string> read(const Draft& draft, int64_t position) = 0;

  /// Like put(), for a large object that is not read soon. It neither copies the bytes nor leaves them in a cache.
  virtual Status put_chain(const std::string& name, const BufferChain& bytes) = 0;
  /// Gives fewer bytes, or none, only if the object ends before. Errors: as for get().
  virtual Result<std::string> get_up_to(const std::string& name, uint64_t from, size_t bytes_max) = 0;
  /// The first objects directly in `folder` that sort behind `after`, by their names in that folder. Its memory does
  /// not grow with the folder. Precondition: the store has no confinement.
  virtual Result<std::vector<std::string>> names_after(const std::string& folder, const std::string& after,
                                                       size_t count_max) = 0;
};

/// The checks for a folder that a client has named. Each refuses with invalid_config.
struct Confinement {
  /// The folder to write in, without symbolic links. Errors: also connection_failed if it does not exist.
  std::function<Result<std::string>(const std::string& path)> real_folder;
  std::function<Status(const std::string& path)> check_written;
  /// Opens a regular file or a folder.
  std::function<Status(const std::string& path, OpenFile& out)> open_to_read;
};

struct S3Options {
  bool retries = true;  // calls on whole objects repeat what may pass by itself
  size_t workers = 1;
  std::string spool_dir{};
};

/// `place` is a folder without a confinement, which the first write creates, or s3://BUCKET/PREFIX. Errors:
/// invalid_argument.
Result<std::unique_ptr<DraftStore>> open_store(const std::string& place, const S3Options& options = {});
/// Precondition: without a confinement, `path` is absolute.
std::unique_ptr<DraftStore> make_folder_store(std::string path, std::optional<Confinement> confinement);
/// Takes a bucket for each worker.
std::unique_ptr<DraftStore> make_s3_store(std::vector<s3::Bucket> buckets, const S3Options& options);

}  // namespace weir::objects
