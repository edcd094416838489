#include "replication/tier/store_access.h"

#include <fmt/format.h>

#include "replication/faults.h"

namespace weir::replication {
namespace {

/// Together they leave some of the node's 32 blocking threads to the marker and to others.
constexpr std::array<size_t, kStoreCalls.size()> kRunningMax = {8, 12, 2, 4};
constexpr size_t kScannedNames = 1000;  // one page of S3
constexpr const char* kMarkerFolder = "markers";
constexpr std::string_view kMarkerText = "A Weir cluster keeps records in this store. Do not remove this object.\n";

std::string marker_path(const std::string& name) { return fmt::format("{}/{}", kMarkerFolder, name); }

Error no_store() {
  return Error::complete(ErrorCode::invalid_config, "store",
                         "weir.remote.storage is not set. Give it the value that the other nodes have, and restart");
}

template <class T>
Status status_of(const Result<T>& result) {
  return result ? Status() : Status(result.error());
}

}  // namespace

const char* store_call_name(StoreCall call) {
  constexpr std::array kNames = {"put", "get", "list", "remove"};
  return kNames[static_cast<size_t>(call)];
}

void StoreAccess::note(std::optional<StoreTrouble>& trouble, const std::string& why) {
  trouble = StoreTrouble{trouble ? trouble->since : runtime_.now(), runtime_.now(), why};
}

template <class T>
void StoreAccess::submit(StoreCall call, const Start<T>& start, Done<T> done) {
  if (!store_) return runtime_.post(lifetime_.guard([done] { done(no_store()); }));
  Kind& kind = kind_of(call);
  if (kind.running == kRunningMax[static_cast<size_t>(call)])
    return kind.waiting.push_back([this, call, start, done] { submit<T>(call, start, done); });
  ++kind.running;
  ++kind.counts.requests;
  start(lifetime_.guard([this, call, &kind, done = std::move(done)](Result<T> result) {
    --kind.running;
    if (result || (call == StoreCall::get && result.code() == ErrorCode::not_found)) {
      kind.trouble.reset();
    } else {
      ++kind.counts.errors;
      note(kind.trouble, result.error().detail);
    }
    if (!kind.waiting.empty()) {
      const auto next = std::move(kind.waiting.front());
      kind.waiting.pop_front();
      next();
    }
    done(std::move(result));
  }));
}

template <class T>
void StoreAccess::confirm(Result<T> result, const Done<T>& done) {
  if (faults().tier_marker_ignored) return done(std::move(result));
  read_marker([result = std::move(result), done](const Status& seen) mutable {
    seen ? done(std::move(result)) : done(Error::complete(ErrorCode::io_error, "store", seen.error().detail));
  });
}

template <class T>
void StoreAccess::after_marker(const Done<T>& done, const std::function<void()>& call) {
  if (!store_ || !store_->is_folder()) return call();
  confirm<void>({}, [done, call](const Status& seen) { seen ? call() : done(seen.error()); });
}

void StoreAccess::put_unchecked(const std::string& name, const BufferChain& bytes, const Done<void>& done) {
  const auto start = [this, name, bytes](Done<void> ended) { store_->put(name, bytes, std::move(ended)); };
  submit<void>(StoreCall::put, start, [this, size = chain_size(bytes), done](const Status& stored) {
    if (stored) kind_of(StoreCall::put).counts.bytes += size;
    done(stored);
  });
}

void StoreAccess::put(const std::string& name, const BufferChain& bytes, const Done<void>& done) {
  if (!store_ || !store_->is_folder()) return put_unchecked(name, bytes, done);
  after_marker(done, [this, name, bytes, done] {
    put_unchecked(name, bytes, [this, done](const Status& stored) { stored ? confirm<void>({}, done) : done(stored); });
  });
}

void StoreAccess::get_unchecked(const std::string& name, uint64_t from, size_t bytes_max,
                                const Done<std::string>& done) {
  const auto start = [=, this](Done<std::string> ended) { store_->get(name, from, bytes_max, std::move(ended)); };
  submit<std::string>(StoreCall::get, start, done);
}

void StoreAccess::get(const std::string& name, uint64_t from, size_t bytes_max, const Done<std::string>& done) {
  const Done<std::string> finish = [this, done](Result<std::string> bytes) {
    if (bytes) kind_of(StoreCall::get).counts.bytes += bytes->size();
    bytes.code() == ErrorCode::not_found ? confirm(std::move(bytes), done) : done(std::move(bytes));
  };
  get_unchecked(name, from, bytes_max, [=, this](Result<std::string> bytes) {
    if (bytes.code() != ErrorCode::not_found || !store_->is_folder()) return finish(std::move(bytes));
    after_marker(done, [=, this] { get_unchecked(name, from, bytes_max, finish); });
  });
}

void StoreAccess::list(const std::string& folder, const std::string& after, size_t count_max, const Done<Names>& done) {
  const auto start = [=, this](Done<Names> ended) { store_->list(folder, after, count_max, std::move(ended)); };
  after_marker(done, [this, start, done] {
    submit<Names>(StoreCall::list, start, [this, done](Result<Names> names) {
      names ? confirm(std::move(names), done) : done(std::move(names));
    });
  });
}

void StoreAccess::remove(const std::string& name, const Done<void>& done) {
  submit<void>(
      StoreCall::remove, [this, name](Done<void> ended) { store_->remove(name, std::move(ended)); }, done);
}

void StoreAccess::scan(const std::string& folder, const std::string& after,
                       const std::function<bool(const std::string&)>& visit, const Done<void>& done) {
  list(folder, after, kScannedNames, [this, folder, visit, done](const Result<Names>& names) {
    if (!names) return done(names.error());
    for (const std::string& name : *names)
      if (!visit(name)) return done({});
    names->size() < kScannedNames ? done({}) : scan(folder, names->back(), visit, done);
  });
}

void StoreAccess::set_marker(const Uuid& id) {
  if (std::exchange(marker_, id) == id) return;
  sees_marker_ = false;
  marker_trouble_.reset();
}

// It waits in no queue, because the calls that do may be waiting for it.
void StoreAccess::read_marker(const Done<void>& done) {
  if (!store_) return runtime_.post(lifetime_.guard([done] { done(no_store()); }));
  const std::string path = marker_path(marker_.to_string());
  ++kind_of(StoreCall::get).counts.requests;
  store_->get(path, 0, 1, lifetime_.guard([this, path, id = marker_, done](const Result<std::string>& read) {
    if (id != marker_) return read_marker(done);
    if (read) {
      sees_marker_ = true;
      marker_trouble_.reset();
      return done({});
    }
    ++kind_of(StoreCall::get).counts.errors;
    if (read.code() != ErrorCode::not_found) {
      note(marker_trouble_, read.error().detail);
      return done(read.error());
    }
    sees_marker_ = false;
    note(marker_trouble_,
         fmt::format("{} lacks the cluster's marker, {}. All nodes must see the same store: check weir.remote.storage, "
                     "and that a folder is shared and mounted. If only the marker was removed, create an empty object "
                     "of that name",
                     place(), path));
    done(Error::complete(ErrorCode::not_found, "store", marker_trouble_->why));
  }));
}

void StoreAccess::write_marker(const Uuid& id, const Done<void>& done) {
  put_unchecked(marker_path(id.to_string()), {Buffer::copy_of(as_bytes(kMarkerText))}, done);
}

void StoreAccess::probe(const std::string& name, const Done<void>& done) {
  const std::string path = marker_path(name);
  const auto list = [this](Done<Names> ended) { store_->list(kMarkerFolder, "", 1, std::move(ended)); };
  // A failure does not end it: each kind of call has a trouble of its own to show or to clear.
  put_unchecked(path, {Buffer::copy_of(as_bytes(name))}, [=, this](const Status& stored) {
    get_unchecked(path, 0, 1, [=, this](const Result<std::string>& read) {
      submit<Names>(StoreCall::list, list, [=, this](const Result<Names>& listed) {
        remove(path, [first = !stored ? stored
                              : !read ? status_of(read)
                                      : status_of(listed),
                      done](const Status& removed) { done(first ? removed : first); });
      });
    });
  });
}

std::optional<StoreTrouble> StoreAccess::trouble() const {
  if (!store_) return StoreTrouble{MonoTime{0}, runtime_.now(), no_store().detail};
  if (marker_trouble_) return marker_trouble_;
  std::optional<StoreTrouble> longest;
  for (const Kind& kind : kinds_)
    if (kind.trouble && (!longest || kind.trouble->since < longest->since)) longest = kind.trouble;
  return longest;
}

}  // namespace weir::replication
