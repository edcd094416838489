#include "processor/sinks/target_thread.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <iterator>
#include <mutex>
#include <optional>
#include <thread>

#include "base/util/diag.h"
#include "processor/plan/refused_rows.h"

namespace weir::processor {
namespace {

constexpr size_t kRowsMax = 1000;      // of a write
constexpr size_t kBytesMax = 1 << 20;  // waiting rows beyond that are left for the next one
constexpr auto kPauseFirst = std::chrono::milliseconds(100), kPauseMax = std::chrono::milliseconds(10'000);

}  // namespace

/// Shared with the thread, which may still wait for its target when nobody needs it any more.
struct TargetThread::Core : std::enable_shared_from_this<Core> {
  struct Request {
    std::vector<OutputRow> rows;
    std::function<void(Status)> done;
  };

  Core(std::string n, Make m, SetAside a) : name(std::move(n)), make(std::move(m)), set_aside(std::move(a)) {}

  void run() {
    std::unique_lock lock(mutex);
    while (!closed) {
      if (taken_over) {
        begin(lock);
      } else if (!requests.empty()) {
        write_next(lock);
      } else {
        changed.wait(lock);
      }
    }
  }

  /// Connects, until that succeeds or cannot. Returns with `last` or an error.
  Status connect(std::unique_lock<std::mutex>& lock) {
    for (auto pause = kPauseFirst; !closed; pause = std::min(pause * 2, kPauseMax)) {
      lock.unlock();
      auto made = target ? Result<std::unique_ptr<Target>>(std::move(target)) : make();
      Result<LastRows> found = made ? (*made)->take_over(writer) : Result<LastRows>(made.error());
      lock.lock();
      if (made) target = std::move(*made);
      if (found) {
        last = std::move(*found);
        for (const auto& [lane, sequence] : last_aside) last[lane] = std::max(last[lane], sequence);
        set_problem({});
        return {};
      }
      if (!error_is_retriable(found.code())) return found.error();
      set_problem(found.error().message());
      changed.wait_for(lock, pause, [this] { return closed; });
    }
    return ErrorCode::cancelled;
  }

  void begin(std::unique_lock<std::mutex>& lock) {
    Status s = connect(lock);
    if (closed) return;
    auto done = std::exchange(taken_over, nullptr);
    done(s ? Result<LastRows>(last) : Result<LastRows>(s.error()));
  }

  /// Takes the rows of as many requests as one write may hold. The requests stay until they are answered.
  std::vector<OutputRow> take_rows(size_t& count) {
    std::vector<OutputRow> out;
    size_t bytes = 0;
    for (count = 0; count < requests.size() && out.size() < kRowsMax && bytes < kBytesMax; ++count) {
      std::vector<OutputRow> rows = std::move(requests[count].rows);
      for (const OutputRow& r : rows) bytes += r.value.size();
      if (out.empty())
        out = std::move(rows);
      else
        out.insert(out.end(), std::make_move_iterator(rows.begin()), std::make_move_iterator(rows.end()));
    }
    return out;
  }

  bool has(const OutputRow& row) const {
    const auto known = last.find(row.lane);
    return known != last.end() && row.sequence <= known->second;
  }

  Status write(std::span<const OutputRow> rows) {
    for (size_t from = 0; from < rows.size(); from += kRowsMax)
      TRY(write_part(rows.subspan(from, std::min(kRowsMax, rows.size() - from))));
    return {};
  }

  /// If the target refuses rows, finds them by halves. The others are written in order.
  Status write_part(std::span<const OutputRow> rows) {
    const Status s = target->write(rows);
    if (s.code() != ErrorCode::invalid_record) return s;
    if (rows.size() == 1) return set_row_aside(rows[0], s.error());
    const size_t half = rows.size() / 2;
    TRY(write_part(rows.first(half)));
    return write_part(rows.subspan(half));
  }

  /// Waits until the row is safe: once the target has a later one, this host and its successors take it for written.
  Status set_row_aside(const OutputRow& row, const Error& refusal) {
    const std::string& why = refusal.detail;
    std::unique_lock lock(mutex);
    if (!set_aside) {
      ended = true;
      return Error(refusal.code, "job",
                   why + "; the row is " + (row.deletes ? *row.key : row.value).substr(0, 500) + "; with '" +
                       kErrorTopic + "' on the table, such rows go to a topic");
    }
    if (refused_rows++ == 0) WEIR_WARN("{}: a row is refused and set aside; more are only counted: {}", name, why);
    kept.reset();
    lock.unlock();
    set_aside(row, why, [core = shared_from_this()](Status s) {
      const std::lock_guard answered(core->mutex);
      core->kept = std::move(s);
      core->changed.notify_all();
    });
    lock.lock();
    changed.wait(lock, [this] { return closed || kept; });
    if (closed) return ErrorCode::cancelled;
    ended = !*kept;
    if (*kept) last_aside[row.lane] = last[row.lane] = row.sequence;
    return *kept;
  }

  void write_next(std::unique_lock<std::mutex>& lock) {
    Status s;
    size_t count = 0;
    std::vector<OutputRow> rows = take_rows(count);
    while (!closed) {
      std::erase_if(rows, [this](const OutputRow& r) { return has(r); });
      lock.unlock();
      s = write(rows);
      lock.lock();
      if (s || ended || !error_is_retriable(s.code())) break;
      set_problem(s.error().message());
      changed.wait_for(lock, kPauseFirst, [this] { return closed; });
      if (s = connect(lock); !s) break;  // which also tells whether the rows have arrived
    }
    if (closed) return;
    for (; count > 0; --count) {
      Request r = std::move(requests.front());
      requests.pop_front();
      r.done(s);
    }
  }

  void set_problem(const std::string& text) {
    if (problem.empty() && !text.empty()) WEIR_WARN("{} waits: {}", name, text);
    if (!problem.empty() && text.empty()) WEIR_INFO("{} goes on", name);
    problem = text;
  }

  const std::string name;
  const Make make;
  const SetAside set_aside;
  mutable std::mutex mutex;
  std::condition_variable changed;
  bool closed = false;
  TargetWriter writer;
  std::function<void(Result<LastRows>)> taken_over;
  std::deque<Request> requests;
  std::string problem;
  int64_t refused_rows = 0;
  std::optional<Status> kept;  // what became of the row that is being set aside
  // Of the thread alone while it works.
  std::unique_ptr<Target> target;
  LastRows last;
  LastRows last_aside;  // the target does not know these
  bool ended = false;   // by a refused row
};

TargetThread::TargetThread(std::string name, Make make, SetAside set_aside)
    : core_(std::make_shared<Core>(std::move(name), std::move(make), std::move(set_aside))) {
  std::thread([core = core_] { core->run(); }).detach();
}

TargetThread::~TargetThread() {
  const std::lock_guard lock(core_->mutex);
  core_->closed = true;
  core_->changed.notify_all();
}

void TargetThread::take_over(TargetWriter writer, std::function<void(Result<LastRows>)> done) {
  const std::lock_guard lock(core_->mutex);
  core_->writer = std::move(writer);
  core_->taken_over = std::move(done);
  core_->changed.notify_all();
}

void TargetThread::append(std::vector<OutputRow> rows, std::function<void(Status)> done) {
  const std::lock_guard lock(core_->mutex);
  core_->requests.push_back({std::move(rows), std::move(done)});
  core_->changed.notify_all();
}

std::string TargetThread::problem() const {
  const std::lock_guard lock(core_->mutex);
  return core_->problem;
}

int64_t TargetThread::refused_rows() const {
  const std::lock_guard lock(core_->mutex);
  return core_->refused_rows;
}

}  // namespace weir::processor
