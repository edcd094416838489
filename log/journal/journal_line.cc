#include "log/journal/journal_line.h"

#include <algorithm>
#include <utility>

namespace weir::log {

bool JournalLine::has_memory(ServiceClass service) const {
  const uint64_t for_light = service <= ServiceClass::light ? std::max(unwritten_bytes_max_ / 4, flow::kWindowMin) : 0;
  return unwritten_bytes_ <= unwritten_bytes_max_ + for_light;
}

bool JournalLine::has_room(ServiceClass service) const { return journal_.has_room(service) && has_memory(service); }

void JournalLine::wait(Request request) {
  const Request asked{request.kind, request.service, request.bytes, nullptr};
  scheduler_.ask(asked.kind, asked.service, asked.bytes,
                 [this, request = std::move(request)](DiskScheduler::Turn turn) mutable {
                   if (has_room(request.service)) return request.go(std::move(turn));
                   without_room_.push_back(std::move(request));
                   look();
                 });
}

void JournalLine::look() {
  if (without_room_.empty() || std::exchange(look_planned_, true)) return;
  runtime_.defer(lifetime_.guard([this] {
    look_planned_ = false;
    bool lacks_memory = false, lacks_ring = false;
    for (Request& request : std::exchange(without_room_, {})) {
      lacks_memory |= !has_memory(request.service);
      lacks_ring |= !journal_.has_room(request.service);
      if (has_room(request.service))
        wait(std::move(request));
      else
        without_room_.push_back(std::move(request));
    }
    scheduler_.note_journal_shut(is_shut());
    if (lacks_memory) make_room_(Lack::memory);
    if (lacks_ring && journal_.live_bytes() > 0) make_room_(Lack::ring);
  }));
}

void JournalLine::change_unwritten(uint64_t before, uint64_t now) {
  CHECK(before <= unwritten_bytes_, "a log had more unwritten bytes than all", before, unwritten_bytes_);
  unwritten_bytes_ += now - before;
  if (now < before) look();
}

}  // namespace weir::log
