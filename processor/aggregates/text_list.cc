#include "processor/aggregates/text_list.h"

#include <algorithm>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "processor/functions/json_text.h"

namespace weir::processor {

void TextList::add(int64_t lane, uint64_t position, std::string_view text) {
  if (!items_.empty())
    sorted_ = sorted_ && std::tie(items_.back().lane, items_.back().position) <= std::tie(lane, position);
  items_.push_back({lane, position, texts_.size(), text.size()});
  texts_ += text;
  if (distinct_ && items_.size() >= 64 && items_.size() >= 2 * sorted_size_) sort();
}

void TextList::merge(const TextList& other) {
  for (const Item& i : other.items_) add(i.lane, i.position, other.text(i));
}

/// Orders the texts and drops those that are there already, if they have to be distinct.
void TextList::sort() {
  if (!sorted_)
    std::stable_sort(items_.begin(), items_.end(), [](const Item& a, const Item& b) {
      return std::tie(a.lane, a.position) < std::tie(b.lane, b.position);
    });
  sorted_ = true;
  if (distinct_) {
    std::unordered_set<std::string_view> seen;
    std::erase_if(items_, [&](const Item& i) { return !seen.insert(text(i)).second; });
    std::string kept;
    for (Item& i : items_) {
      size_t begin = kept.size();
      kept += text(i);
      i.begin = begin;
    }
    texts_ = std::move(kept);
  }
  sorted_size_ = items_.size();
}

std::string_view TextList::joined(std::string_view before, std::string_view separator, std::string_view after) {
  sort();
  joined_ = before;
  for (const Item& i : items_) {
    if (&i != items_.data()) joined_ += separator;
    joined_ += text(i);
  }
  joined_ += after;
  return joined_;
}

std::string_view TextList::object() {
  std::string object;
  append_json(object, joined("{", ",", "}"));
  joined_ = std::move(object);
  return joined_;
}

void TextList::save(StateWriter& out) {
  sort();  // so that a list takes the same memory before and after a restart
  out.count(items_.size());
  for (const Item& i : items_) {
    out.i64(i.lane);
    out.count(i.position);
    out.string(text(i));
  }
}

void TextList::load(StateReader& in, uint64_t texts) {
  for (; texts > 0 && in.ok(); --texts) {
    int64_t lane = in.i64();
    uint64_t position = in.count(0);
    add(lane, position, in.string());
  }
  sort();
}

}  // namespace weir::processor
