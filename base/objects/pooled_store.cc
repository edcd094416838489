#include "base/objects/pooled_store.h"

#include <fmt/format.h>

#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "base/io/background_work.h"

namespace weir::objects {
namespace {

class PooledStore final : public RemoteStore {
 public:
  PooledStore(io::Runtime& runtime, PoolOptions options) : runtime_(runtime), options_(std::move(options)) {}

  void put(const std::string& name, BufferChain bytes, Done<void> done) override {
    start<void>(std::move(done), [name, bytes = std::move(bytes)](DraftStore& store) -> Status {
      Status written = store.put_chain(name, bytes);
      // A removal may take the object's folder away meanwhile.
      if (written.code() != ErrorCode::not_found) return written;
      return Error::complete(ErrorCode::io_error, "store", written.error().detail);
    });
  }

  void get(const std::string& name, uint64_t from, size_t bytes_max, Done<std::string> done) override {
    start<std::string>(std::move(done), [=](DraftStore& store) { return store.get_up_to(name, from, bytes_max); });
  }

  void list(const std::string& folder, const std::string& after, size_t count_max, Done<Names> done) override {
    start<Names>(std::move(done), [=](DraftStore& store) { return store.names_after(folder, after, count_max); });
  }

  void remove(const std::string& name, Done<void> done) override {
    start<void>(std::move(done), [name](DraftStore& store) {
      Status removed = store.remove(name);
      if (removed) store.tidy(name);
      return removed;
    });
  }

  std::string place() const override { return options_.place; }
  bool is_folder() const override { return !options_.place.starts_with("s3://"); }

 private:
  /// With so many, new calls fail at once. Each keeps its memory, and one of the threads that the whole node shares.
  static constexpr size_t kOverdueCallsMax = 4;

  struct Transfer {
    Transfer(io::Runtime& runtime, std::function<void()> on_overdue)
        : work(runtime, io::BackgroundWork::Mode::blocking), timer(std::move(on_overdue)) {}

    io::BackgroundWork work;
    io::Timer timer;
    std::shared_ptr<DraftStore> store;  // null if the call was refused
    /// Gives the caller the error, or else the call's result. Empty once that has happened.
    std::function<void(Status)> report;
  };

  template <class T>
  void start(Done<T> done, std::function<Result<T>(DraftStore&)> call) {
    const uint64_t number = next_number_++;
    Transfer& transfer = transfers_.try_emplace(number, runtime_, [this, number] { on_overdue(number); }).first->second;
    const auto result = std::make_shared<std::optional<Result<T>>>();
    transfer.report = [done = std::move(done), result](const Status& ended) {
      done(ended ? std::move(**result) : Result<T>(ended.error()));
    };
    if (overdue_calls_ >= kOverdueCallsMax) return runtime_.arm_in(transfer.timer, Duration(0));
    transfer.store = take_store();
    if (options_.call_time_max) runtime_.arm_in(transfer.timer, *options_.call_time_max);
    transfer.work.run([store = transfer.store, call = std::move(call), result] { result->emplace(call(*store)); },
                      [this, number] { on_ended(number); });
  }

  /// The store that was used last is the likeliest to have an open connection.
  std::shared_ptr<DraftStore> take_store() {
    if (idle_.empty()) return options_.connect();
    std::shared_ptr<DraftStore> store = std::move(idle_.back());
    idle_.pop_back();
    return store;
  }

  /// Here and in on_overdue(), the report comes last, because it may destroy this object.
  void on_ended(uint64_t number) {
    Transfer& transfer = transfers_.at(number);
    const auto report = std::exchange(transfer.report, nullptr);
    idle_.push_back(std::move(transfer.store));
    transfers_.erase(number);
    if (report)
      report({});
    else
      --overdue_calls_;
  }

  void on_overdue(uint64_t number) {
    Transfer& transfer = transfers_.at(number);
    const auto report = std::exchange(transfer.report, nullptr);
    if (transfer.store)
      ++overdue_calls_;
    else
      transfers_.erase(number);
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(*options_.call_time_max).count();
    report(Error::complete(
        ErrorCode::request_timed_out, "store",
        fmt::format("{} has not answered for {} s. Check its volume and its file server", options_.place, seconds)));
  }

  io::Runtime& runtime_;
  const PoolOptions options_;
  std::map<uint64_t, Transfer> transfers_;
  std::vector<std::shared_ptr<DraftStore>> idle_;
  uint64_t next_number_ = 0;
  size_t overdue_calls_ = 0;  // They have failed for the caller, and still run.
};

}  // namespace

std::shared_ptr<RemoteStore> make_pooled_store(io::Runtime& runtime, PoolOptions options) {
  return std::make_shared<PooledStore>(runtime, std::move(options));
}

}  // namespace weir::objects
