#include "processor/monitor/ingest/paused_targets.h"

#include <utility>
#include <vector>

#include "base/cluster/own_topics.h"

namespace weir::processor::monitor {

PausedTargets::PausedTargets(service::Node& node) : log_(node.state_log(kTargetsTopic, *this, UINT64_MAX)) {}

void PausedTargets::stop() {
  lifetime_.end();
  log_->stop();
}

void PausedTargets::refresh(const Done& done) { log_->catch_up(std::chrono::seconds(3), lifetime_.guard(done)); }

Status PausedTargets::replay(const wire::RecordView& record, bool again) {
  if (again) return {};
  const std::string url(as_string(*record.key));
  if (record.value)
    paused_[url] = as_string(*record.value);
  else
    paused_.erase(url);
  return {};
}

std::string PausedTargets::why(const std::string& url) const {
  const auto found = paused_.find(url);
  return found == paused_.end() ? "" : found->second;
}

void PausedTargets::pause(const std::string& url, const std::string& why, const Done& done) {
  log_->request({url, Buffer::copy_of(as_bytes(why))}, lifetime_.guard(done));
}

void PausedTargets::resume_all(const std::function<void(Result<size_t>)>& done) {
  refresh([this, done](const Status& read) {
    if (!read) return done(read.error());
    if (paused_.empty()) return done(size_t{0});
    std::vector<service::StateRecord> deletions;
    deletions.reserve(paused_.size());
    for (const auto& [url, why] : paused_) deletions.push_back({url, std::nullopt});
    const auto written = [done, count = deletions.size()](const Status& s) {
      done(s ? Result<size_t>(count) : s.error());
    };
    log_->request_all(std::move(deletions), lifetime_.guard(written));
  });
}

}  // namespace weir::processor::monitor
