#include "processor/host/link/job_scan_client.h"

#include <algorithm>
#include <vector>

namespace weir::processor::host {
namespace {

constexpr int32_t kPollMs = 500;
constexpr Duration kCallTimeout = std::chrono::seconds(5);
constexpr Duration kAvoidMin = std::chrono::seconds(1), kAvoidMax = std::chrono::seconds(60);

}  // namespace

/// One node with partitions to read. There is one request in flight, for all jobs. Another scan ends it, if it only
/// waits for records, so that no partition has to wait for the silence of others.
class JobScanClient::Leader : public std::enable_shared_from_this<Leader> {
 public:
  Leader(service::Node& node, BrokerId id, Lifetime::Watch client) : node_(node), id_(id), client_(std::move(client)) {}

  void add(wire::WeirScanRequest::Scan scan, Done done) {
    if (node_.runtime.now() < avoid_until_) return done(std::nullopt);
    waiting_.push_back({std::move(scan), std::move(done)});
    if (std::exchange(planned_, true)) return;
    node_.runtime.defer([self = shared_from_this()] {
      self->planned_ = false;
      if (!self->client_ || self->waiting_.empty()) return;
      if (self->in_flight_ == 0) return self->send();
      if (std::exchange(self->interrupted_, true)) return;
      self->call({}, {});
    });
  }

 private:
  struct Asked {
    wire::WeirScanRequest::Scan scan;
    Done done;
  };

  void send() {
    wire::WeirScanRequest request;
    request.max_wait_ms = kPollMs;
    std::vector<Asked> asked, moved;
    for (Asked& a : std::exchange(waiting_, {})) {
      if (node_.leader({a.scan.topic, a.scan.partition}) == id_) {
        request.scans.push_back(a.scan);
        asked.push_back(std::move(a));
      } else {
        moved.push_back(std::move(a));
      }
    }
    if (!asked.empty()) call(std::move(request), std::move(asked));
    for (Asked& a : moved) a.done(std::nullopt);
  }

  void call(wire::WeirScanRequest request, std::vector<Asked> asked) {
    ++in_flight_;
    auto shared = std::make_shared<std::vector<Asked>>(std::move(asked));
    node_.scan(id_, std::move(request), kCallTimeout,
               [self = shared_from_this(), shared](Result<wire::WeirScanResponse> r) {
                 if (self->client_) self->answered(*shared, std::move(r));
               });
  }

  void answered(std::vector<Asked>& asked, Result<wire::WeirScanResponse> response) {
    if (--in_flight_ == 0) interrupted_ = false;
    const bool sound = response && response->scans.size() == asked.size();
    // It may be gone, or run a version that does not know the request.
    avoid_for_ = sound ? Duration{} : std::clamp(2 * avoid_for_, kAvoidMin, kAvoidMax);
    avoid_until_ = node_.runtime.now() + avoid_for_;
    std::vector<std::pair<Done, std::optional<Rows>>> ended;
    for (size_t i = 0; i < asked.size(); ++i) {
      auto* got = sound ? &response->scans[i] : nullptr;
      if (!got || got->error_code != 0) {
        ended.emplace_back(std::move(asked[i].done), std::nullopt);
      } else if (!got->rows) {
        waiting_.push_back(std::move(asked[i]));
      } else {
        Buffer bytes = got->rows->size() == 1 ? std::move(got->rows->front()) : Buffer();
        ended.emplace_back(std::move(asked[i].done),
                           Rows{std::move(bytes), got->high_watermark, got->log_start_offset, id_});
      }
    }
    if (in_flight_ == 0 && !waiting_.empty()) send();
    for (auto& [done, rows] : ended) done(std::move(rows));
  }

  service::Node& node_;
  const BrokerId id_;
  const Lifetime::Watch client_;
  std::vector<Asked> waiting_;  // for the next request
  int in_flight_ = 0;           // the request, and the one that interrupts it
  bool planned_ = false, interrupted_ = false;
  Duration avoid_for_{};  // after requests without a response
  MonoTime avoid_until_;
};

void JobScanClient::scan(wire::WeirScanRequest::Scan scan, Done done) {
  if (lifetime_.ended()) return;
  const BrokerId id = node_.leader({scan.topic, scan.partition});
  if (id == kNoBroker || id == node_.node_id()) return done(std::nullopt);
  auto& leader = leaders_[id];
  if (!leader) leader = std::make_shared<Leader>(node_, id, lifetime_.watch());
  leader->add(std::move(scan), std::move(done));
}

void JobScanClient::close() {
  lifetime_.end();
  leaders_.clear();
}

}  // namespace weir::processor::host
