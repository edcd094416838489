#pragma once
#include <map>
#include <string>
#include <type_traits>

#include "processor/aggregates/kernel.h"

/// Aggregates over rows that may be taken back: a pointer to a map from each value to how often it is there.
namespace weir::processor {

template <class T>
using Counts = std::map<T, int64_t>;

template <class T>
void add_counts(const AggregateContext& context, uint64_t* s, const T& value, int64_t times) {
  auto*& counts = pointer<Counts<T>>(s);
  if (!counts) {
    counts = new Counts<T>;
    *context.external_bytes += kObjectBytes;
  }
  auto [at, added] = counts->try_emplace(value);
  int64_t bytes = kObjectBytes;
  if constexpr (std::is_same_v<T, std::string>) bytes += static_cast<int64_t>(value.size());
  if (added) *context.external_bytes += bytes;
  if ((at->second += times) > 0) return;  // a value that has expired may be taken back, too
  counts->erase(at);
  *context.external_bytes -= bytes;
}

template <class T>
void update_counts(const AggregateContext& context, const AggregateInput& in) {
  in.each_value([&](uint64_t* s, size_t i) {
    if constexpr (std::is_same_v<T, std::string>)
      add_counts<T>(context, s, std::string(in.argument->strings[i]), 1);
    else if constexpr (std::is_same_v<T, double>)
      add_counts<T>(context, s, in.argument->reals[i], 1);
    else
      add_counts<T>(context, s, in.argument->ints[i], 1);
  });
}

template <class T, int kSign>
void merge_counts(const AggregateContext& context, uint64_t* into, const uint64_t* from) {
  const auto* counts = pointer<Counts<T>>(from);
  if (!counts) return;
  for (const auto& [value, times] : *counts) add_counts<T>(context, into, value, kSign * times);
}

template <class T>
void save_counts(const AggregateContext&, const uint64_t* s, StateWriter& out) {
  const auto* counts = pointer<Counts<T>>(s);
  out.count(counts ? counts->size() : 0);
  if (!counts) return;
  for (const auto& [value, times] : *counts) {
    if constexpr (std::is_same_v<T, std::string>)
      out.string(value);
    else if constexpr (std::is_same_v<T, double>)
      out.u64(word_of(value));
    else
      out.i64(value);
    out.i64(times);
  }
}

template <class T>
void load_counts(const AggregateContext& context, uint64_t* s, StateReader& in) {
  for (uint64_t n = in.count(9); n > 0 && in.ok(); --n) {
    T value;
    if constexpr (std::is_same_v<T, std::string>)
      value = in.string();
    else if constexpr (std::is_same_v<T, double>)
      value = real_of(in.u64());
    else
      value = in.i64();
    add_counts<T>(context, s, value, in.i64());
  }
}

template <class T>
void release_counts(const AggregateContext& context, uint64_t* s) {
  auto*& counts = pointer<Counts<T>>(s);
  if (!counts) return;
  *context.external_bytes -= kObjectBytes * static_cast<int64_t>(1 + counts->size());
  if constexpr (std::is_same_v<T, std::string>)
    for (const auto& [value, times] : *counts) *context.external_bytes -= static_cast<int64_t>(value.size());
  delete counts;
  counts = nullptr;
}

}  // namespace weir::processor
