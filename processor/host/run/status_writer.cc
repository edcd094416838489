#include "processor/host/run/status_writer.h"

namespace weir::processor::host {
namespace {

constexpr Duration kStatusLinger = std::chrono::milliseconds(5);
constexpr size_t kStatusBatchBytes = 256 << 10;
constexpr int kStatusResendTicks = 2;

}  // namespace

void StatusWriter::release(const std::string& name) {
  const auto entry = entries_.extract(name);
  if (entry && !entry.mapped().logged.empty()) (void)table_.apply_status(name, as_bytes(entry.mapped().logged), false);
}

void StatusWriter::send(const std::string& name) {
  entries_.at(name).due = true;
  if (!timer_.armed()) loop_.arm_in(timer_, kStatusLinger);
}

bool StatusWriter::on_replayed(const std::string& name, const std::optional<ConstBytes>& value) {
  const auto found = entries_.find(name);
  if (found == entries_.end()) return false;
  found->second.logged = value ? as_string(*value) : "";
  return found->second.logged == found->second.sent;
}

void StatusWriter::tick() {
  for (auto& [name, entry] : entries_) {
    entry.ticks_apart = entry.sent == entry.logged ? 0 : std::min(entry.ticks_apart + 1, kStatusResendTicks);
    if (entry.ticks_apart == kStatusResendTicks) send(name);
  }
}

/// One round is in flight at a time, so the statuses of a job keep their order, and none pile up.
void StatusWriter::flush() {
  if (in_flight_ > 0) return;
  std::vector<std::vector<service::StateRecord>> batches;
  size_t bytes = kStatusBatchBytes;
  for (auto& [name, entry] : entries_) {
    if (!std::exchange(entry.due, false) || table_.status(name).id.empty()) continue;
    if (bytes >= kStatusBatchBytes) {
      batches.emplace_back();
      bytes = 0;
    }
    entry.sent = as_string(*batches.back().emplace_back(record_of(table_.status(name))).value);
    entry.ticks_apart = 0;
    bytes += entry.sent.size();
  }
  in_flight_ = batches.size();
  for (auto& batch : batches) {
    log_.request_all(std::move(batch), lifetime_.guard([this](const Status&) {
      if (--in_flight_ == 0) loop_.arm_in(timer_, kStatusLinger);
    }));
  }
}

}  // namespace weir::processor::host
