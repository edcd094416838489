#include "broker/context/request_work.h"

namespace weir::broker {

void RequestWork::run(const Connection& connection, std::function<void()> work, std::function<void()> resume) {
  // Clients that send, close and connect again could otherwise pile up requests without limit.
  constexpr size_t kClosedMax = 16;
  if (!busy_with(connection) && (!work || closed_.size() >= kClosedMax)) {
    if (work) work();
    return resume();
  }
  auto& lane = lanes_[&connection];
  if (!lane) lane = std::make_unique<io::BackgroundWork>(runtime_, io::BackgroundWork::Mode::parallel);
  lane->run(std::move(work), [this, key = &connection, resume = std::move(resume)] {
    if (lanes_.at(key)->pending() == 0) {
      lanes_.erase(key);
      closed_.erase(key);
    }
    resume();
  });
}

void RequestWork::closed(const Connection& connection) {
  if (busy_with(connection)) closed_.insert(&connection);
}

}  // namespace weir::broker
