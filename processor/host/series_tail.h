#pragma once
#include <map>
#include <memory>
#include <string>

#include "base/service/backend.h"
#include "base/service/node.h"
#include "processor/plan/plan.h"

namespace weir::processor::host {

/// Follows the output topics of jobs and pushes each row to the dashboard as soon as it is committed. So the dashboard
/// shows exactly what a consumer of the topic would read. Lives on the shard's thread, and leaves the parsing to the
/// web thread.
class SeriesTails {
 public:
  SeriesTails(service::Node& node, service::Partitions& partitions) : node_(node), partitions_(partitions) {}
  ~SeriesTails() { clear(); }

  void set_sink(std::shared_ptr<service::SeriesSink> sink);
  /// Follows the outputs of this job from now on, beginning with its newest rows.
  void follow(const std::string& job, const processor::CompiledJob& compiled);
  void forget(const std::string& job);
  bool follows(const std::string& job) const { return tails_.contains(job); }
  void clear();

 private:
  struct Tail;
  struct Reader;
  void start_readers();
  service::Node& node_;
  service::Partitions& partitions_;
  std::shared_ptr<service::SeriesSink> sink_;
  std::multimap<std::string, std::shared_ptr<Tail>> tails_;
  const Subscription metadata_ = node_.on_metadata([this] { start_readers(); });
};

}  // namespace weir::processor::host
