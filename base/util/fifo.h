#pragma once
#include <cstddef>
#include <utility>
#include <vector>

namespace weir {

/// A queue for elements that come and go all the time, and are usually few. Unlike a std::deque, it uses the same
/// memory again and again, and has none at first. push_back() and pop_front() may move the elements.
template <class T>
class Fifo {
 public:
  bool empty() const { return size() == 0; }
  size_t size() const { return items_.size() - popped_; }
  T& operator[](size_t i) { return items_[popped_ + i]; }
  const T& operator[](size_t i) const { return items_[popped_ + i]; }
  T& front() { return items_[popped_]; }
  T& back() { return items_.back(); }
  auto begin() { return items_.begin() + static_cast<ptrdiff_t>(popped_); }
  auto end() { return items_.end(); }
  auto begin() const { return items_.begin() + static_cast<ptrdiff_t>(popped_); }
  auto end() const { return items_.end(); }

  void push_back(T item) { items_.push_back(std::move(item)); }
  void pop_back() { items_.pop_back(); }
  void pop_front() {
    items_[popped_++] = T();
    if (popped_ < size()) return;
    items_.erase(items_.begin(), begin());
    popped_ = 0;
    if (empty() && items_.capacity() > kKeptMax) clear();
  }
  /// Also frees the memory.
  void clear() { *this = Fifo(); }

 private:
  static constexpr size_t kKeptMax = 32;

  std::vector<T> items_;
  size_t popped_ = 0;  // at their front
};

}  // namespace weir
