#include "broker/api/listing.h"

#include "broker/api/metering.h"

namespace weir::broker {

void list_in_slices(const ApiRequest& request, size_t count, std::function<size_t(size_t)> add,
                    std::function<void()> done) {
  constexpr size_t kWaitingMax = 32;  // further ones are made in one piece, so that they hold no memory
  auto slice = [count, add = std::move(add), next = size_t{0}]() mutable {
    for (size_t entries = 0; next < count && entries < Slices::kEntries;) entries += 1 + add(next++);
    return next < count;
  };
  do {
    if (!slice()) return done();
  } while (request.from_peer || request.node.listings.pending() >= kWaitingMax);
  request.connection->hold_others();
  request.node.listings.add([request, rest = std::move(slice), done = std::move(done)]() mutable {
    if (const Metering<auth::Quota::time> metering(request); rest()) return true;
    done();
    return false;
  });
}

}  // namespace weir::broker
