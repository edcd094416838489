#pragma once
#include <cstdint>
#include <vector>

namespace weir::log {

/// Items in the order of their last change. Any number of readers can ask what has changed since they last looked, at a
/// cost that does not depend on the other items.
template <class Item>
class ChangeOrder {
 public:
  /// An item's position in the order. The item holds it as a member, so it may outlive the order.
  class Place {
   public:
    explicit Place(Item* item) : item_(item) {}
    ~Place() { leave(); }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    void leave() {
      older_->newer_ = newer_;
      newer_->older_ = older_;
      older_ = newer_ = this;
    }

   private:
    friend class ChangeOrder;
    Item* item_;
    Place *older_ = this, *newer_ = this;
    uint64_t change_ = 0;
  };

  void changed(Place& place) {
    place.leave();
    place.change_ = ++changes_;
    place.older_ = ends_.older_;
    place.newer_ = &ends_;
    place.older_->newer_ = ends_.older_ = &place;
  }
  uint64_t changes() const { return changes_; }
  /// The items that have changed since changes() was `seen`, the latest first.
  std::vector<Item*> since(uint64_t seen) const {
    std::vector<Item*> items;
    for (const Place* p = ends_.older_; p->change_ > seen; p = p->older_) items.push_back(p->item_);
    return items;
  }

 private:
  Place ends_{nullptr};
  uint64_t changes_ = 0;
};

}  // namespace weir::log
