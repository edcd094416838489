#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "base/util/codec.h"
#include "processor/expr/arena.h"
#include "processor/keys/group_key.h"

namespace weir::processor {

/// Rows that wait for the end of their window, with a key and a place in its order. The budget is shared by the stores
/// of one operator.
class WindowRows {
 public:
  struct Window {
    int64_t end = 0, start = 0;
    auto operator<=>(const Window&) const = default;
  };
  struct Row {
    std::string_view key, order;  // SortKeyEncoder
    int64_t lane = 0;
    std::string_view values;  // GroupKeyCodec, for decode()
    bool equals(const Row& other) const { return key == other.key && order == other.order; }
  };
  struct Budget {
    int64_t bytes = 0, max = 0, rows = 0;
  };

  WindowRows(std::vector<Type> types, Budget& budget) : codec_(std::move(types)), budget_(budget) {}

  /// False if the budget is exhausted. `values` has one vector for each type.
  bool add(Window w, std::string_view key, std::string_view order, int64_t lane,
           const std::vector<const Vector*>& values, size_t row);
  bool empty() const { return windows_.empty(); }
  /// The last millisecond of the first window.
  int64_t due() const;
  /// The first window; only if there is one.
  Window first() const { return windows_.begin()->first; }
  /// The rows of a window by key, order, lane and arrival. They are valid until drop() or the next add().
  std::vector<Row>& sorted(Window w);
  /// The same rows in their present order.
  std::vector<Row>& rows(Window w) {
    auto it = windows_.find(w);
    return it == windows_.end() ? none_ : it->second.rows;
  }
  /// The first window that ends after `end`; null if there is none.
  const Window* after(int64_t end) const {
    auto it = windows_.upper_bound({end, INT64_MAX});
    return it == windows_.end() ? nullptr : &it->first;
  }
  /// Calls `f` with every row.
  template <class F>
  void each(F&& f) const {
    for (const auto& [window, held] : windows_)
      for (const Row& row : held.rows) f(row);
  }
  /// Keeps the first `limit` rows of each key when a window has grown a lot since the last time. With `prefer_last`,
  /// equal rows count as one, which is the last of them.
  void trim(Window w, int64_t limit, bool prefer_last = false);
  void drop(Window w);
  void decode(const Row& row, std::vector<Vector>& columns, size_t first_column, size_t at) const {
    codec_.decode(row.values, columns, first_column, at);
  }
  const std::vector<Type>& types() const { return codec_.types(); }

  void checkpoint(StateWriter& out) const;
  bool restore(StateReader& in);

 private:
  struct Rows {
    std::unique_ptr<Arena> arena = std::make_unique<Arena>(2 * 1024);  // many windows are small
    std::vector<Row> rows;
    size_t trimmed = 0;  // rows left by the last trim()
  };
  static int64_t cost(const Row& row) {
    return static_cast<int64_t>(sizeof(Row) + row.key.size() + row.order.size() + row.values.size());
  }
  void keep(Rows& into, const Row& row);
  void account(const Rows& rows, int sign);

  GroupKeyCodec codec_;
  Budget& budget_;
  std::map<Window, Rows> windows_;
  std::vector<Row> none_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
