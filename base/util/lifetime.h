#pragma once
#include <memory>
#include <utility>

#include "base/util/check.h"

namespace weir {

/// A member for an object whose callbacks may be called after it has stopped or is destroyed.
///
/// Any thread may copy, hold and destroy a guarded callback or a Watch. Only one thread may call them and end the
/// lifetime, because nothing else keeps the object alive during a call. Debug builds check that.
class Lifetime {
 public:
  /// True until the lifetime ends. For code that continues after a call that may have destroyed the object.
  class Watch {
   public:
    explicit operator bool() const {
#ifdef WEIR_DCHECK
      // A thread that has exited leaves the object to the next one.
      static thread_local const auto this_thread = std::make_shared<char>();
      if (state_->alive) {
        const auto last = std::exchange(state_->thread, this_thread).lock();
        CHECK(!last || last == this_thread, "a Lifetime is used by two threads");
      }
#endif
      return state_->alive;
    }
    /// Whether both watch the same lifetime.
    bool operator==(const Watch& other) const { return state_ == other.state_; }

   private:
    friend Lifetime;
    struct State {
      bool alive = true;
      std::weak_ptr<char> thread;
    };
    Watch() = default;
    std::shared_ptr<State> state_ = std::make_shared<State>();
  };

  Lifetime() = default;
  Lifetime(const Lifetime&) = delete;
  Lifetime& operator=(const Lifetime&) = delete;
  ~Lifetime() { end(); }

  /// Call it first in a destructor whose body or members may run callbacks.
  void end() {
    if (watch_) watch_.state_->alive = false;
  }
  /// Ends the callbacks that exist, and lets new ones run.
  void renew() {
    end();
    watch_ = Watch();
  }
  bool ended() const { return !watch_; }
  Watch watch() const { return watch_; }

  /// Wraps `f` so that it does nothing after the end.
  template <class F>
  auto guard(F f) const {
    return [alive = watch_, f = std::move(f)](auto&&... arguments) mutable {
      if (alive) f(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  /// After the end, the wrapper calls `otherwise()` instead.
  template <class F, class G>
  auto guard(F f, G otherwise) const {
    return [alive = watch_, f = std::move(f), otherwise = std::move(otherwise)](auto&&... arguments) mutable {
      if (!alive) return otherwise();
      return f(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  Watch watch_;
};

}  // namespace weir
