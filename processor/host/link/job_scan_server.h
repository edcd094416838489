#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/service/fault_scope.h"
#include "base/service/node.h"
#include "base/service/scan_service.h"
#include "base/util/lifetime.h"
#include "processor/host/link/registries.h"
#include "processor/host/table/script_trial.h"
#include "processor/job/job_threads.h"
#include "processor/job/scan/scan_stage.h"

namespace weir::processor::host {

/// Does the first stage of jobs that run on other nodes, for the input partitions that this node leads. Lives on the
/// shard's thread; the records are decoded on threads for jobs. Whatever is unusual is refused: the host then reads the
/// records by itself.
///
/// A request is answered as soon as any of its jobs has rows. The work for the others continues, and a later request
/// collects it.
class JobScanServer final : public service::ScanService {
 public:
  struct Script {
    ScriptPtr compiled;
    int64_t attempt = 0;
    std::function<std::shared_ptr<service::FaultScope>()> make_subject;  // to be called at once
    Registries registries{};
  };
  /// Nothing unless there is a job with this id whose records may be read here.
  using FindScript = std::function<std::optional<Script>(const std::string& job_id)>;
  JobScanServer(service::Node& node, service::Partitions& partitions, processor::JobThreads& threads, FindScript find);
  ~JobScanServer() override;

  void scan(const void* connection, wire::WeirScanRequest request, Reply reply) override;
  /// Called now and then: forgets jobs that have ended, or run elsewhere.
  void clean_up();
  /// Refuses what is open, and all that follows.
  void close();

 private:
  struct Job;
  struct Order;
  struct Reading;
  struct Part;
  struct Poll;
  using PollPtr = std::shared_ptr<Poll>;
  using JobPtr = std::shared_ptr<Job>;
  using Orders = std::vector<std::shared_ptr<Order>>;
  using Rows = std::vector<std::optional<Buffer>>;

  JobPtr job(const std::string& id, uint64_t fingerprint);
  void look(const PollPtr& poll);
  void look(const PollPtr& poll, Part& part);
  void read(const JobPtr& job, Orders orders, size_t bytes_max);
  void decode(Reading& reading);
  void on_decoded(Job& job, const Orders& orders, Rows rows);
  void finish(const PollPtr& poll);
  void forget(const Job& job);

  service::Node& node_;
  service::Partitions& partitions_;
  processor::JobThreads& threads_;
  const FindScript find_;
  std::map<std::string, JobPtr> jobs_;
  std::vector<PollPtr> polls_;
  bool closed_ = false;
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
