#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/codec.h"

namespace weir::processor {

/// Texts in the order in which their rows arrived: the state of LISTAGG, JSON_ARRAYAGG and JSON_OBJECTAGG.
class TextList {
 public:
  /// With `distinct`, only the first of equal texts is kept.
  explicit TextList(bool distinct) : distinct_(distinct) {}

  void add(int64_t lane, uint64_t position, std::string_view text);
  void merge(const TextList& other);
  /// All texts with `separator` between them. Valid until the next call.
  std::string_view joined(std::string_view before, std::string_view separator, std::string_view after);
  /// The texts as members of a JSON object. Valid until the next call.
  std::string_view object();

  /// Approximate memory use.
  int64_t bytes() const { return static_cast<int64_t>(items_.size() * sizeof(Item) + texts_.size()); }
  /// The number of texts, then the texts.
  void save(StateWriter& out);
  void load(StateReader& in, uint64_t texts);

 private:
  struct Item {
    int64_t lane;
    uint64_t position;
    size_t begin, size;  // in texts_
  };
  std::string_view text(const Item& i) const { return std::string_view(texts_).substr(i.begin, i.size); }
  void sort();

  bool distinct_;
  bool sorted_ = true;
  size_t sorted_size_ = 0;  // after the last sort()
  std::vector<Item> items_;
  std::string texts_;
  std::string joined_;
};

}  // namespace weir::processor
