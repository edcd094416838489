#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/objects/s3/bucket.h"
#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::backup {

inline constexpr size_t kObjectBytesMax = size_t{1} << 30;

using StoredObject = s3::Object;

/// Where backups are kept: whole objects with names such as "data/0a1b". Calls block, and repeat what may pass by
/// itself. Every error names the object. Not thread-safe.
class Store {
 public:
  virtual ~Store() = default;
  /// Creates or replaces an object. It appears whole or not at all, and is durable on return. A process that is
  /// killed meanwhile may leave a draft in a directory: the name, a dot and six characters.
  virtual Status put(const std::string& name, std::string_view bytes) = 0;
  /// Errors: not_found only if the store says that there is no such object; malformed instead of reading much more
  /// than `bytes_max`.
  virtual Result<std::string> get(const std::string& name, size_t bytes_max) = 0;
  /// Exactly `bytes` bytes of a listed object.
  virtual Result<std::string> get_range(const StoredObject& object, uint64_t from, size_t bytes) = 0;
  /// The objects in a folder such as "data/" and below it, sorted by their full names; "" lists all. The name of an
  /// object lists that one first.
  virtual Result<std::vector<StoredObject>> list(const std::string& folder) = 0;
  /// Succeeds if there is no such object.
  virtual Status remove(const std::string& name) = 0;
};

/// `target` is a directory, which the first put() creates, or s3://BUCKET/PREFIX. Errors: invalid_argument.
Result<std::unique_ptr<Store>> open_store(const std::string& target);
std::unique_ptr<Store> s3_store(s3::Bucket bucket);

}  // namespace weir::backup
