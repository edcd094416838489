#pragma once
#include <coroutine>
#include <optional>

#include "tests/sim/workload/client.h"

namespace weir::sim {

/// A coroutine that starts when it is awaited, and yields an error code. Destroying it ends it.
class [[nodiscard]] Script {
 public:
  struct promise_type;
  using Handle = std::coroutine_handle<promise_type>;
  struct promise_type {
    struct ToCaller : std::suspend_always {
      std::coroutine_handle<> await_suspend(Handle ended) noexcept { return ended.promise().caller; }
    };
    Script get_return_object() { return Script(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() { return {}; }
    ToCaller final_suspend() noexcept { return {}; }
    void return_value(ErrorCode code) { result = code; }
    void unhandled_exception() { std::terminate(); }

    std::coroutine_handle<> caller = std::noop_coroutine();
    ErrorCode result = ErrorCode::none;
  };

  Script(Script&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  ~Script() {
    if (handle_) handle_.destroy();
  }
  void start() { handle_.resume(); }

  bool await_ready() const { return false; }
  Handle await_suspend(std::coroutine_handle<> caller) {
    handle_.promise().caller = caller;
    return handle_;
  }
  ErrorCode await_resume() const { return handle_.promise().result; }

 private:
  explicit Script(Handle handle) : handle_(handle) {}
  Handle handle_;
};

/// A client whose conversations are coroutines, so that a protocol of many steps reads from top to bottom.
class ScriptedClient : public Client {
 public:
  using Client::Client;
  /// Begins no more work that would keep the cluster from settling.
  void finish() { finishing_ = true; }
  /// After finish(): whether everything that was promised has come true. `why`: what has not.
  virtual bool settled(std::string& why) = 0;

 protected:
  enum class Coordinator : int8_t { group, transaction };

  /// Awaits a callback, which `begin` must not call before it returns.
  struct Callback : std::suspend_always {
    explicit Callback(std::function<void(std::coroutine_handle<>)> begin) : begin(std::move(begin)) {}
    void await_suspend(std::coroutine_handle<> waiting) { begin(waiting); }
    std::function<void(std::coroutine_handle<>)> begin;
  };

  /// Runs the script until it ends, or the client does.
  void spawn(Script script) { scripts_.emplace_back(std::move(script)).start(); }
  /// Waits for at least half of `about`, and at most one and a half times that.
  Script pause(Duration about);
  /// Yields network_exception if no response came.
  template <class Request, class Response>
  Script ask(BrokerId to, Lane lane, const Request& request, int16_t version, Response& response,
             Duration timeout = 7s) {
    if (to == kNoBroker) co_return Code::leader_not_available;
    Code code = Code::network_exception;
    Callback answered([&](std::coroutine_handle<> waiting) {
      call<Response>(to, lane, request, version, timeout, [&, waiting](Result<Response> r) {
        if (r) response = std::move(*r), code = Code::none;
        after({}, waiting);
      });
    });
    co_await answered;
    co_return code;
  }
  /// Does nothing if `coordinator` is known. Leaves it at kNoBroker if there is none.
  Script find(Coordinator kind, const std::string& key, BrokerId& coordinator);
  BrokerId leader_of(const TopicPartition& tp) const;
  /// Whether the same request may succeed later, or at another broker.
  static bool retriable(Code code);

  bool finishing_ = false;

 private:
  std::list<Script> scripts_;
};

}  // namespace weir::sim
