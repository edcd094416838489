#pragma once
#include <map>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/text/time_zone.h"
#include "processor/expr/date_time.h"
#include "processor/expr/function.h"
#include "processor/functions/bounded_work.h"

/// Turns a C++ function of one row into the evaluation of a batch: `.eval = each_row<locate>`. The function takes
/// int64_t, double and std::string_view, std::optional of these for arguments that a call may omit, and a Row& first if
/// it needs one. It returns one of these types or bool; an empty optional is NULL. It is not called for rows with a
/// NULL argument: their result is NULL.
namespace weir::processor {

/// Values of T made from texts (T::compile(text), null if the text is wrong), such as the patterns of a column.
template <class T>
class CompiledTexts {
 public:
  const T* of(std::string_view text) {
    if (last_ && text == last_->first) return last_->second.get();
    auto known = known_.find(text);
    if (known == known_.end()) {
      if (known_.size() >= kTextsMax) known_.clear();
      known = known_.emplace(std::string(text), T::compile(text)).first;
    }
    last_ = &*known;
    return last_->second.get();
  }

 private:
  static constexpr size_t kTextsMax = 64;
  using Known = std::map<std::string, std::unique_ptr<T>, std::less<>>;
  Known known_;
  const typename Known::value_type* last_ = nullptr;
};

/// What a function of one row may use besides its arguments.
class Row {
 public:
  explicit Row(FunctionCall& call) : call_(call) {}

  /// An empty buffer to build a text in; return it with keep().
  std::string& buffer() {
    buffer_.clear();
    return buffer_;
  }
  /// Copies a text to where it lives as long as the batch.
  std::string_view keep(std::string_view text) { return call_.context.arena.copy(text); }
  /// Fails the job with this row.
  void fail(std::string why) { call_.context.fail(index, std::move(why)); }
  /// T made from the text of argument `k`, once for a constant; null if T::compile refuses it.
  template <class T>
  const T* compiled(size_t k, std::string_view text) {
    if (call_.compiled.size() <= k) call_.compiled.resize(k + 1);
    if (!call_.compiled[k]) call_.compiled[k] = std::make_shared<CompiledTexts<T>>();
    return static_cast<CompiledTexts<T>*>(call_.compiled[k].get())->of(text);
  }
  Type type(size_t k) const { return call_.in[k]->type; }
  /// The session's time zone; null for UTC.
  const TimeZone* zone() const { return call_.context.zone; }
  /// The time of argument `k` in milliseconds, which a DATE counts in days.
  int64_t millis(size_t k, int64_t time) const { return type(k).kind == TypeKind::date ? time * kDayMillis : time; }
  /// The same on a clock: a TIMESTAMP_LTZ in the session's time zone.
  int64_t local(size_t k, int64_t time) const {
    return zone() && type(k).is_instant() ? zone()->to_local(time) : millis(k, time);
  }

  size_t index = 0;

 private:
  FunctionCall& call_;
  std::string buffer_;
};

namespace each_row_detail {

template <class T>
struct IsOptional : std::false_type {};
template <class T>
struct IsOptional<std::optional<T>> : std::true_type {};

template <class T>
T argument(const std::vector<const Vector*>& in, size_t k, size_t row) {
  if constexpr (IsOptional<T>::value) {
    if (k >= in.size()) return std::nullopt;
    return argument<typename T::value_type>(in, k, row);
  } else if constexpr (std::is_same_v<T, std::string_view>) {
    return in[k]->strings[row];
  } else if constexpr (std::is_same_v<T, double>) {
    return in[k]->reals[row];
  } else {
    static_assert(std::is_same_v<T, int64_t>, "an argument is int64_t, double or std::string_view");
    return in[k]->ints[row];
  }
}

template <class T>
void store(Vector& out, size_t row, const T& v) {
  if constexpr (IsOptional<T>::value) {
    out.null[row] = !v;
    if (v) store(out, row, *v);
  } else if constexpr (std::is_same_v<T, std::string_view>) {
    out.strings[row] = v;
  } else if constexpr (std::is_same_v<T, double>) {
    out.reals[row] = out.type.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(v)) : v;
  } else {
    out.ints[row] = wrap_to(out.type.kind, static_cast<int64_t>(v));
  }
}

template <class Call>
void loop(FunctionCall& c, Row& row, Call&& call) {
  c.rows.each([&](size_t i) {
    for (const Vector* v : c.in) {
      if (v->null[i]) return void(c.out.null[i] = 1);
    }
    c.out.null[i] = 0;
    row.index = i;
    stop_if_overdue();
    try {
      store(c.out, i, call(i));
    } catch (const CostlyRow& e) {
      c.out.null[i] = 1;
      row.fail(e.what());
    }
  });
}

template <auto F, class R, class... A>
void run(FunctionCall& c, R (*)(Row&, A...)) {
  Row row(c);
  [&]<size_t... K>(std::index_sequence<K...>) {
    loop(c, row, [&](size_t i) { return F(row, argument<A>(c.in, K, i)...); });
  }
  (std::index_sequence_for<A...>{});
}

template <auto F, class R, class... A>
void run(FunctionCall& c, R (*)(A...)) {
  Row row(c);
  [&]<size_t... K>(std::index_sequence<K...>) {
    loop(c, row, [&](size_t i) { return F(argument<A>(c.in, K, i)...); });
  }
  (std::index_sequence_for<A...>{});
}

}  // namespace each_row_detail

template <auto F>
void each_row(FunctionCall& call) {
  each_row_detail::run<F>(call, F);
}

/// The same for a function of one number: `Real` for FLOAT and DOUBLE arguments, `Whole` for integers.
template <auto Real, auto Whole>
void each_number(FunctionCall& call) {
  call.in[0]->type.is_float() ? each_row<Real>(call) : each_row<Whole>(call);
}

}  // namespace weir::processor
