#pragma once
#include <new>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/util/check.h"
#include "base/util/error.h"

namespace weir {

/// A value or an Error. Our own, because boost::system::result is newer than Debian's Boost 1.74. A plain union,
/// because there are hundreds of these types and a std::variant for each is slow to compile.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}       // NOLINT
  Result(Error error) : error_(std::move(error)), ok_(false) {}  // NOLINT
  Result(ErrorCode code) : error_(code), ok_(false) {}           // NOLINT
  Result(const Result& other) requires std::is_copy_constructible_v<T> { construct_from(other); }
  Result(Result&& other) noexcept { construct_from(std::move(other)); }
  /// By value, because `other` may be a part of what this holds.
  Result& operator=(Result other) noexcept {
    destroy();
    construct_from(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok(); }
  T& value() & { return CHECK(ok(), "Result holds an error"), value_; }
  const T& value() const& { return CHECK(ok(), "Result holds an error"), value_; }
  T&& value() && { return std::move(value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(value()); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }
  const Error& error() const { return CHECK(!ok(), "Result holds a value"), error_; }
  ErrorCode code() const { return ok() ? ErrorCode::none : error_.code; }

 private:
  template <class Other>
  void construct_from(Other&& other) {
    ok_ = other.ok_;
    if (ok_)
      new (&value_) T(std::forward<Other>(other).value_);
    else
      new (&error_) Error(std::forward<Other>(other).error_);
  }
  void destroy() {
    if (ok_)
      value_.~T();
    else
      error_.~Error();
  }

  union {
    T value_;
    Error error_;
  };
  bool ok_;
};

template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(Error error) : error_(std::move(error)) {}  // NOLINT
  Result(ErrorCode code) {                           // NOLINT
    if (code != ErrorCode::none) error_ = Error(code);
  }
  bool ok() const { return !error_; }
  explicit operator bool() const { return ok(); }
  const Error& error() const { return CHECK(!ok(), "Result holds no error"), *error_; }
  ErrorCode code() const { return ok() ? ErrorCode::none : error_->code; }

 private:
  std::optional<Error> error_;
};

using Status = Result<void>;

}  // namespace weir

#define WEIR_CONCAT_(a, b) a##b
#define WEIR_CONCAT(a, b) WEIR_CONCAT_(a, b)
/// Statement: returns the error of `expr` from the function, if there is one.
#define TRY(expr)                                          \
  do {                                                     \
    if (auto try_r = (expr); !try_r) return try_r.error(); \
  } while (0)
/// Statement: returns the error of `expr` from the function, or initialises `decl` with its value.
#define TRY_ASSIGN(decl, expr) TRY_ASSIGN_(decl, expr, WEIR_CONCAT(try_result_, __LINE__))
#define TRY_ASSIGN_(decl, expr, tmp) \
  auto tmp = (expr);                 \
  if (!tmp) return tmp.error();      \
  decl = std::move(tmp).value()
