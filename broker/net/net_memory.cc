#include "broker/net/net_memory.h"

#include <ranges>
#include <vector>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/check.h"
#include "broker/net/connection.h"

namespace weir::broker {

void AnswerMemory::close_stalled(MonoTime now) {
  while (bytes.nearly_full()) {
    auto owing = connections | std::views::filter([](const Connection* c) { return c->held_bytes() > 0; });
    if (owing.empty()) return;
    Connection* oldest = *std::min_element(owing.begin(), owing.end(), [](const Connection* a, const Connection* b) {
      // Ties are broken by the client's address, not by the position in memory.
      if (a->last_taken() != b->last_taken()) return a->last_taken() < b->last_taken();
      return std::pair(a->peer().host, a->peer().port) < std::pair(b->peer().host, b->peer().port);
    });
    const Duration stalled = now - oldest->last_taken();
    if (stalled < (bytes.used() / 2 >= bytes.limit() ? kStalledAfterInEmergency : kStalledAfter)) return;
    oldest->refuse(
        RefusalCause::memory_limit,
        fmt::format("it took nothing of {} bytes of answers for {} s, and all clients together hold {} of {} "
                    "bytes (weir.memory.bytes, weir.answer.memory.bytes)",
                    oldest->held_bytes(), std::chrono::duration_cast<std::chrono::seconds>(stalled).count(),
                    bytes.used(), bytes.limit()));
  }
}

void NetMemory::report_refused(MonoTime now) {
  if (uint64_t n = refusals.left_out(now); n > 0)
    WEIR_WARN("{} further connections were closed for reasons like the ones above", n);
}

}  // namespace weir::broker
