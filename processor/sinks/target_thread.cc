#include "processor/sinks/target_thread.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <iterator>
#include <mutex>
#include <optional>
#include <thread>

#include <fmt/format.h>

#include "base/http/secret_parts.h"
#include "base/io/blocking_task.h"
#include "base/service/fault_scope.h"
#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/util/jitter.h"
#include "processor/table/refused_rows.h"

namespace weir::processor {
namespace {

using SteadyClock = std::chrono::steady_clock;
constexpr size_t kWriteBytesMax = 4 << 20;  // unless one row has more
constexpr std::chrono::milliseconds kPauseFirst(100), kPauseMax(10'000);
constexpr std::chrono::seconds kSlowCall(2), kRetryAfterMax(3600);
constexpr std::chrono::milliseconds kWatchEvery(250);
constexpr size_t kSuspectRefusals = 5;  // in a row, by a target that has taken rows before

/// Errors quote rows and the answers of servers, and end up in logs and on terminals.
std::string printable_error(std::string_view text) {
  constexpr size_t kShownBytesMax = 2000;
  return printable(text.substr(0, kShownBytesMax));
}

}  // namespace

/// Shared with the thread, which may still wait for its target when nobody needs it any more.
struct TargetThread::Core : std::enable_shared_from_this<Core> {
  struct Request {
    std::vector<OutputRow> rows;
    std::function<void(Status)> done;
    Task task{};  // instead of rows
  };

  Core(std::string n, Make m, SetAside a) : name(std::move(n)), make(std::move(m)), set_aside(std::move(a)) {}

  /// An exception outside the target may have lost an answer, so it fails the subject instead of a request.
  void run() {
    const Status served = io::contain_in(subject.get(), "sink", [this] {
      serve();
      return Status();
    });
    if (!served && subject) tell_owner([&] { subject->fail(served.error().detail, [] {}); });
    target.reset();  // it may block, so the owner's thread must not do it
  }

  void serve() {
    for (;;) {
      std::unique_lock lock(mutex);
      const auto has_work = [this] { return closed() || taken_over || !requests.empty(); };
      if (outcome && target && target->needs_watching() && !changed.wait_for(lock, kWatchEvery, has_work))
        requests.push_back({{}, nullptr, &Target::watch});
      changed.wait(lock, has_work);
      if (closed()) return;
      const bool begins = taken_over != nullptr;
      const Task task = begins ? nullptr : requests.front().task;
      lock.unlock();
      begins ? begin() : task ? run_task(task) : write_next();
      if (outcome && !target->is_prepared()) continue;
      for (const auto& done : std::exchange(done_tasks, {})) tell_owner([&] { done(outcome); });
    }
  }

  bool closed() const { return stop.stop_requested(); }
  void end_with(const Status& s) {
    if (!s) outcome = Error(s.code(), s.error().where, printable_error(s.error().detail));
  }

  /// Calls the target as a piece of the subject's work. problem() names a call that is slow.
  template <class Work>
  auto call(const Work& work) -> decltype(work()) {
    if (closed()) return ErrorCode::cancelled;
    set_called_at(SteadyClock::now());
    auto result = io::contain_in(subject.get(), "sink", work);
    set_called_at(std::nullopt);
    if (result || !target) return result;
    Error error = result.error();
    error.detail = hide_secrets(std::move(error.detail), target->secrets);
    return error;
  }
  void set_called_at(std::optional<SteadyClock::time_point> time) {
    const std::lock_guard lock(mutex);
    called_at = time;
    if (!target || time) return;
    file_figures = target->file_figures();
    const std::string before = std::exchange(warning, printable_error(target->warning()));
    if (!warning.empty() && warning != before) WEIR_WARN("{}: {}", name, warning);
  }

  void tell_owner(const std::function<void()>& callback) {
    const std::lock_guard lock(calling_owner);
    if (!closed()) callback();
  }

  /// Pauses after an error that may pass. Returns the error if it will not, or if nobody waits any more.
  Status wait_out(const Error& error) {
    if (!error_is_retriable(error.code) || closed()) return error;
    set_problem(error.detail.empty() ? error.message() : error.where + (": " + printable_error(error.detail)));
    std::chrono::milliseconds time = jittered(pause);
    // A request that timed out was a pause already, and what it waited for may be free at any moment.
    if (error.code != ErrorCode::request_timed_out) pause = std::min(pause * 2, kPauseMax);
    if (target) time = std::max<std::chrono::milliseconds>(time, std::min(target->retry_after(), kRetryAfterMax));
    std::unique_lock lock(mutex);
    changed.wait_for(lock, time, [this] { return closed(); });
    return {};
  }

  /// Connects, until that succeeds or cannot. Sets `last`.
  Status connect() {
    for (;;) {
      const Status s = call([this]() -> Status {
        if (!target) {
          TRY_ASSIGN(target, make());
        }
        TRY_ASSIGN(last, target->take_over(writer));
        return {};
      });
      if (s) return s;
      TRY(wait_out(s.error()));
    }
  }

  void begin() {
    if (outcome) end_with(connect());
    set_problem({});
    std::unique_lock lock(mutex);
    const auto done = std::exchange(taken_over, nullptr);
    lock.unlock();
    tell_owner([&] { done(outcome ? Result<LastRows>(last) : Result<LastRows>(outcome.error())); });
  }

  /// Takes the rows of as many requests as one write may hold. The requests stay until they are answered.
  std::vector<OutputRow> take_rows(size_t& count) {
    const std::lock_guard lock(mutex);
    std::vector<OutputRow> out;
    for (count = 0; count < requests.size() && !requests[count].task && out.size() < kTargetRowsMax; ++count) {
      std::vector<OutputRow> rows = std::move(requests[count].rows);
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

  void write_next() {
    size_t count = 0;
    std::vector<OutputRow> rows = take_rows(count);
    std::erase_if(rows, [this](const OutputRow& r) { return has(r); });
    for (std::span<const OutputRow> rest = rows; outcome && !rest.empty();) {
      size_t size = 1, bytes = rest[0].value.size();
      while (size < std::min(rest.size(), target->rows_max()) && (bytes += rest[size].value.size()) <= bytes_max)
        ++size;
      end_with(write(rest.first(size)));
      rest = rest.subspan(size);
    }
    if (outcome && !rows.empty() && keeps_refusing() && target->may_misjudge()) end_with(require_row_at_fault());
    for (; count > 0; --count) {
      std::unique_lock lock(mutex);
      const auto done = std::move(requests.front().done);
      requests.pop_front();
      lock.unlock();
      tell_owner([&] { done(outcome); });
    }
  }

  void run_task(const Task& task) {
    while (outcome) {
      const Status s = call([&] { return task(*target); });
      if (s) break;
      end_with(wait_out(s.error()));
      if (outcome) end_with(connect());
    }
    set_problem({});
    const std::lock_guard lock(mutex);
    if (requests.front().done) done_tasks.push_back(std::move(requests.front().done));
    requests.pop_front();
  }

  bool keeps_refusing() const { return refused_in_a_row >= (has_written ? kSuspectRefusals : 1); }

  /// Fails if the last refusal concerns all rows. Their requests then fail, so a resumed job writes them again.
  Status require_row_at_fault() {
    return call([this]() -> Status {
      if (!target->refuses_all(last_refusal)) return {};
      const std::string hint = target->may_misjudge()
                                   ? fmt::format(". If the rows are at fault after all, set '{}'", kErrorTopic)
                                   : "";
      return Error(ErrorCode::invalid_config, last_refusal.where,
                   last_refusal.detail.substr(0, 1000) +
                       "; that is so whatever the rows are: correct the table or the system, then resume the job" +
                       hint);
    });
  }

  /// If the target refuses rows, finds them by halves. The others are written in order.
  Status write(std::span<const OutputRow> rows) {
    Status s;
    while (!rows.empty()) {
      s = call([&] { return target->write(rows); });
      if (s || !error_is_retriable(s.code())) break;
      TRY(wait_out(s.error()));
      TRY(s = connect());  // which also tells whether the rows have arrived
      while (!rows.empty() && has(rows.front())) rows = rows.subspan(1);
    }
    set_problem({});
    if (s) has_written = true, refused_in_a_row = 0;
    if (s.code() != ErrorCode::invalid_record && s.code() != ErrorCode::message_too_large) return s;
    if (rows.size() == 1) return set_row_aside(rows[0], s.error());
    if (s.code() == ErrorCode::message_too_large) {
      size_t bytes = 0;
      for (const OutputRow& r : rows) bytes += r.value.size();
      bytes_max = std::min(bytes_max, bytes / 2);
    }
    const size_t half = rows.size() / 2;
    TRY(write(rows.first(half)));
    return write(rows.subspan(half));
  }

  /// Waits until the row is safe: once the target has a later one, this host and its successors take it for written.
  Status set_row_aside(OutputRow row, const Error& refusal) {
    const std::string& why = refusal.detail;
    target->make_readable(row);
    if (!set_aside) {
      return Error::complete(ErrorCode::invalid_record, "job",
                             why.substr(0, 1000) + "; the row is " +
                                 (row.deletes ? *row.key : row.value).substr(0, 500) + "; with '" + kErrorTopic +
                                 "' on the table, such rows go to a topic");
    }
    last_refusal = refusal;
    ++refused_in_a_row;
    if (!target->may_misjudge()) TRY(require_row_at_fault());
    tell_owner([&] {
      set_aside(std::move(row), why, [core = shared_from_this()](Status s) {
        const std::lock_guard answered(core->mutex);
        core->kept = std::move(s);
        core->changed.notify_all();
      });
    });
    std::unique_lock lock(mutex);
    changed.wait(lock, [this] { return closed() || kept; });
    if (closed()) return ErrorCode::cancelled;
    const bool first = refused_rows++ == 0;
    Status result = *std::exchange(kept, std::nullopt);
    lock.unlock();
    if (first) WEIR_WARN("{}: a row is refused and set aside; more are only counted: {}", name, printable_error(why));
    return result;
  }

  void set_problem(const std::string& text) {
    if (problem.empty() && !text.empty()) WEIR_WARN("{} waits: {}", name, text);
    if (!problem.empty() && text.empty()) WEIR_INFO("{} no longer waits", name);
    if (text.empty()) pause = kPauseFirst;
    const std::lock_guard lock(mutex);
    problem = text;
  }

  const std::string name;
  const Make make;
  const SetAside set_aside;
  const std::shared_ptr<service::FaultScope> subject = service::FaultScope::current();
  std::mutex calling_owner;  // held during a callback; taken before `mutex`
  mutable std::mutex mutex;
  std::condition_variable changed;
  std::stop_source stop;
  TargetWriter writer;
  std::function<void(Result<LastRows>)> taken_over;
  std::deque<Request> requests;
  std::string problem, warning;
  std::optional<SteadyClock::time_point> called_at;
  int64_t refused_rows = 0;
  std::optional<FileFigures> file_figures;
  std::optional<Status> kept;  // what became of the row that is being set aside
  // Only the thread uses these.
  std::unique_ptr<Target> target;
  std::vector<std::function<void(Status)>> done_tasks;  // they wait for Target::is_prepared()
  LastRows last;
  Status outcome;  // an error is final: a later row would make the target take the failed ones for written
  std::chrono::milliseconds pause = kPauseFirst;
  size_t bytes_max = kWriteBytesMax;
  Error last_refusal = ErrorCode::none;
  size_t refused_in_a_row = 0;
  bool has_written = false;
};

TargetThread::TargetThread(std::string name, Make make, SetAside set_aside)
    : core_(std::make_shared<Core>(std::move(name), std::move(make), std::move(set_aside))) {
  std::thread([core = core_] { core->run(); }).detach();
}

TargetThread::~TargetThread() {
  const std::lock_guard no_callback(core_->calling_owner);
  const std::lock_guard lock(core_->mutex);
  core_->stop.request_stop();
  core_->changed.notify_all();
}

void TargetThread::take_over(TargetWriter writer, std::function<void(Result<LastRows>)> done) {
  const std::lock_guard lock(core_->mutex);
  core_->writer = std::move(writer);
  core_->writer.stop = core_->stop.get_token();
  core_->taken_over = std::move(done);
  core_->changed.notify_all();
}

void TargetThread::append(std::vector<OutputRow> rows, std::function<void(Status)> done) {
  const std::lock_guard lock(core_->mutex);
  core_->requests.push_back({std::move(rows), std::move(done)});
  core_->changed.notify_all();
}

void TargetThread::run(Task task, std::function<void(Status)> done) {
  const std::lock_guard lock(core_->mutex);
  core_->requests.push_back({{}, std::move(done), std::move(task)});
  core_->changed.notify_all();
}

std::optional<FileFigures> TargetThread::file_figures() const {
  const std::lock_guard lock(core_->mutex);
  return core_->file_figures;
}

std::string TargetThread::warning() const {
  const std::lock_guard lock(core_->mutex);
  return core_->warning;
}

std::string TargetThread::problem() const {
  const std::lock_guard lock(core_->mutex);
  if (!core_->problem.empty() || !core_->called_at) return core_->problem;
  const auto waited = std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - *core_->called_at);
  return waited < kSlowCall ? "" : fmt::format("its system has not answered for {} s", waited.count());
}

int64_t TargetThread::refused_rows() const {
  const std::lock_guard lock(core_->mutex);
  return core_->refused_rows;
}

}  // namespace weir::processor
