#pragma once
#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/io/runtime.h"
#include "base/objects/remote_store.h"
#include "base/util/lifetime.h"
#include "base/util/uuid.h"

namespace weir::replication {

template <class T>
using Done = std::function<void(Result<T>)>;

enum class StoreCall : uint8_t { put, get, list, remove };
inline constexpr std::array kStoreCalls = {StoreCall::put, StoreCall::get, StoreCall::list, StoreCall::remove};
const char* store_call_name(StoreCall call);

struct StoreCounts {
  uint64_t requests = 0, errors = 0, bytes = 0;
};
/// Calls of one kind have failed since then, and none has succeeded.
struct StoreTrouble {
  MonoTime since, last;
  std::string why;  // the whole message
};

/// A node's way to its store. It limits the calls of each kind that are under way, counts them, and applies the rule of
/// the marker: a store may be another one than it was, so an absence, a listing and a write to a folder count only if
/// the cluster's marker can be read afterwards. See RemoteStore for the calls.
class StoreAccess {
 public:
  using Names = objects::RemoteStore::Names;

  /// Without a store, every call fails.
  StoreAccess(io::Runtime& runtime, std::shared_ptr<objects::RemoteStore> store)
      : runtime_(runtime), store_(std::move(store)) {}

  void put(const std::string& name, const BufferChain& bytes, const Done<void>& done);
  void get(const std::string& name, uint64_t from, size_t bytes_max, const Done<std::string>& done);
  void list(const std::string& folder, const std::string& after, size_t count_max, const Done<Names>& done);
  void remove(const std::string& name, const Done<void>& done);
  /// Lists page by page, until the end or until `visit` returns false.
  void scan(const std::string& folder, const std::string& after, const std::function<bool(const std::string&)>& visit,
            const Done<void>& done);

  void set_marker(const Uuid& id);
  /// Errors: not_found if the store lacks it.
  void read_marker(const Done<void>& done);
  void write_marker(const Uuid& id, const Done<void>& done);
  /// Makes one call of each kind, with an object of its own.
  void probe(const std::string& name, const Done<void>& done);
  /// Whether the last answer about the marker was that it is there.
  bool sees_marker() const { return sees_marker_; }

  /// Empty without a store.
  std::string place() const { return store_ ? store_->place() : ""; }
  const StoreCounts& counts(StoreCall call) const { return kinds_[static_cast<size_t>(call)].counts; }
  /// A missing marker, or else the failure that has lasted longest.
  std::optional<StoreTrouble> trouble() const;

 private:
  struct Kind {
    StoreCounts counts;
    std::optional<StoreTrouble> trouble;
    size_t running = 0;
    std::deque<std::function<void()>> waiting;
  };
  template <class T>
  using Start = std::function<void(Done<T>)>;

  Kind& kind_of(StoreCall call) { return kinds_[static_cast<size_t>(call)]; }
  template <class T>
  void submit(StoreCall call, const Start<T>& start, Done<T> done);
  void put_unchecked(const std::string& name, const BufferChain& bytes, const Done<void>& done);
  void get_unchecked(const std::string& name, uint64_t from, size_t bytes_max, const Done<std::string>& done);
  /// Passes the result on if the marker is there.
  template <class T>
  void confirm(Result<T> result, const Done<T>& done);
  /// A folder may be mounted again between a call and its confirmation, so its marker is read before the call, too.
  template <class T>
  void after_marker(const Done<T>& done, const std::function<void()>& call);
  void note(std::optional<StoreTrouble>& trouble, const std::string& why);

  io::Runtime& runtime_;
  const std::shared_ptr<objects::RemoteStore> store_;
  std::array<Kind, kStoreCalls.size()> kinds_;
  Uuid marker_{};
  bool sees_marker_ = false;
  std::optional<StoreTrouble> marker_trouble_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
