#include "processor/monitor/ingest/paused_targets.h"

#include "base/util/own_topics.h"

namespace weir::processor::monitor {

void PausedTargets::stop() {
  lifetime_.end();
  partitions_->close();
}

void PausedTargets::refresh(const Done& done) {
  const auto topic = node_.topic(kTargetsTopic);
  if (const Uuid id = topic ? topic->id : Uuid(); std::exchange(topic_id_, id) != id) {
    paused_.clear();
    next_ = 0;
  }
  if (!topic) return done({});
  partitions_->bounds({kTargetsTopic, 0}, -1, [this, done](const Result<service::Bounds>& bounds) {
    if (!bounds) return done(bounds.error());
    next_ = std::max(next_, bounds->log_start_offset);
    read_to(bounds->high_watermark, done);
  });
}

void PausedTargets::read_to(Offset end, const Done& done) {
  if (next_ >= end) return done({});
  const auto on_read = [this, end, done](const Result<service::ReadBatches>& read) {
    if (!read) return done(read.error());
    next_ = service::each_record(read->buffers, next_, [this](const wire::RecordView& record) {
      const std::string url(as_string(record.key.value_or(ConstBytes())));
      if (record.value)
        paused_[url] = as_string(*record.value);
      else
        paused_.erase(url);
    });
    read_to(end, done);
  };
  partitions_->read({{kTargetsTopic, 0}, topic_id_}, next_, 256 << 10, on_read);
}

std::string PausedTargets::why(const std::string& url) const {
  const auto found = paused_.find(url);
  return found == paused_.end() ? "" : found->second;
}

void PausedTargets::pause(const std::string& url, const std::string& why, const Done& done) {
  node_.ensure_topic(kTargetsTopic, lifetime_.guard([this, url, why, done](ErrorCode code) {
    code == ErrorCode::none ? write({url}, why, done) : done(code);
  }));
}

void PausedTargets::resume_all(const std::function<void(Result<size_t>)>& done) {
  refresh([this, done](const Status& read) {
    if (!read) return done(read.error());
    if (paused_.empty()) return done(size_t{0});
    std::vector<std::string> urls;
    urls.reserve(paused_.size());
    for (const auto& [url, why] : paused_) urls.push_back(url);
    write(urls, "", [done, count = urls.size()](const Status& s) { done(s ? Result<size_t>(count) : s.error()); });
  });
}

void PausedTargets::write(const std::vector<std::string>& urls, const std::string& why, const Done& done) {
  wire::RecordBatchBuilder batch;
  for (const std::string& url : urls)
    batch.append(node_.runtime.wall_now(), as_bytes(url), why.empty() ? std::nullopt : std::optional(as_bytes(why)));
  partitions_->append(TopicPartition{kTargetsTopic, 0}, batch.build(), std::chrono::seconds(10),
                      [done](const Result<Offset>& written) { done(written ? Status() : written.error()); });
}

}  // namespace weir::processor::monitor
