#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/buffer.h"
#include "base/util/result.h"

namespace weir::objects {

/// A bucket or a shared folder as an event loop uses it, for tiers. Its names are "FOLDER/OBJECT".
///
/// A call makes one attempt, and any number may be under way. Its `done` follows in a later turn, unless the store is
/// destroyed first. A transfer that stands still fails after a while. The detail of an error is the whole message.
class RemoteStore {
 public:
  template <class T>
  using Done = std::function<void(Result<T>)>;
  using Names = std::vector<std::string>;

  virtual ~RemoteStore() = default;

  /// The object appears whole or not at all. After an error, it may still appear.
  virtual void put(const std::string& name, BufferChain bytes, Done<void> done) = 0;
  /// Gives fewer bytes, or none, only if the object ends before. Errors: not_found only if the store says so.
  virtual void get(const std::string& name, uint64_t from, size_t bytes_max, Done<std::string> done) = 0;
  /// The first names in `folder` that sort behind `after`, without the folder. Gives fewer only if there are no more.
  virtual void list(const std::string& folder, const std::string& after, size_t count_max, Done<Names> done) = 0;
  /// Succeeds if there is no such object.
  virtual void remove(const std::string& name, Done<void> done) = 0;

  /// As in the setting, for messages.
  virtual std::string place() const = 0;
  /// A folder takes writes even while the volume that belongs there is not mounted.
  virtual bool is_folder() const = 0;
};

/// `place` and `role` are the values of weir.remote.storage and weir.remote.storage.role. Asks no server. Errors:
/// invalid_argument.
Result<std::shared_ptr<RemoteStore>> open_remote_store(io::Runtime& runtime, const std::string& place,
                                                       const std::string& role);

}  // namespace weir::objects
