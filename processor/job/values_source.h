#pragma once
#include <memory>

#include "base/io/runtime.h"
#include "processor/source.h"

namespace weir::processor {

/// The only record of kValuesTopic.
Buffer values_record();

/// A Source that also has the topic kValuesTopic (plan/values.h). Everything else comes from the other one.
class ValuesSource final : public Source {
 public:
  /// The arguments must outlive it.
  ValuesSource(io::Runtime& runtime, Source& others) : runtime_(runtime), others_(others) {}
  ~ValuesSource() override { *alive_ = false; }

  void describe(const std::string& topic, int64_t timestamp_ms, Described done) override;
  void look(const std::string& topic, Looked done) override;
  void fetch(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, size_t bytes_max,
             FetchDone done) override;
  void scan(const Scan& scan, const std::string& topic, const Uuid& id, PartitionId partition, Offset from,
            size_t bytes_max, FetchDone done) override;
  void close() override;

 private:
  void later(std::function<void()> answer);

  io::Runtime& runtime_;
  Source& others_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor
