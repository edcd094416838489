#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/arena.h"

namespace weir::processor {

/// The fields of one line. They point into the line, or into memory that is valid until clear().
class LineFields {
 public:
  struct Field {
    std::string_view name, value;
    bool is_json = false;  // otherwise the value is plain text
  };

  void add(std::string_view name, std::string_view value, bool is_json = false) {
    all_.push_back({name, value, is_json});
  }
  void add_unless_empty(std::string_view name, std::string_view value) {
    if (!value.empty()) add(name, value);
  }
  /// A copy that lives as long as the fields.
  std::string_view keep(std::string_view text) { return kept_.copy(text); }
  /// Forgets the fields, but not what keep() has copied.
  void forget() { all_.clear(); }
  void clear() {
    forget();
    if (kept_.used() > 0) kept_.clear();
  }

  const std::vector<Field>& all() const { return all_; }
  /// The first field of this name; null if there is none.
  const Field* find(std::string_view name) const {
    const auto found = std::ranges::find(all_, name, &Field::name);
    return found == all_.end() ? nullptr : &*found;
  }

 private:
  std::vector<Field> all_;
  Arena kept_{4096};
};

}  // namespace weir::processor
