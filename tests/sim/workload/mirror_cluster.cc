#include "tests/sim/workload/mirror_cluster.h"

namespace weir::sim {
namespace {

constexpr char kMirrorLetter = 'm';

class CopierService final : public service::Service {
 public:
  CopierService(MirrorCluster& mirror, broker::Services& node) : mirror_(mirror), node_(node) {}
  void start() override {
    copier_ = broker::Copier::make(node_.runtime, node_.replicas, [this](const auto& incident, const auto& done) {
      if (mirror_.stores_incidents) mirror_.incidents.push_back(incident);
      done(mirror_.stores_incidents ? ErrorCode::none : ErrorCode::request_timed_out);
    });
    mirror_.copiers[node_.node_id()] = copier_;
    copier_->set_sources({{"m", mirror_.source}});
  }
  void stop(std::function<void()> done) override {
    copier_.reset();
    done();
  }
  void check_invariants() const override {
    if (copier_) copier_->check_invariants();
  }

 private:
  MirrorCluster& mirror_;
  broker::Services& node_;
  std::shared_ptr<broker::Copier> copier_;
};

ClusterOptions with_copiers(ClusterOptions options, MirrorCluster& mirror) {
  options.letter = kMirrorLetter;
  options.jobs = false;
  options.services = {
      [&mirror](broker::LocalNode& node) { return std::make_unique<CopierService>(mirror, node.services()); }};
  return options;
}

}  // namespace

replication::Partition* leading_replica(SimCluster& cluster, const TopicPartition& tp) {
  replication::Partition* found = nullptr;
  for (int i = 0; i < cluster.brokers(); ++i) {
    replication::Partition* replica = cluster.up(i) ? cluster.node(i)->services().replicas.find(tp) : nullptr;
    if (replica && replica->leads() && (!found || replica->leader_epoch() > found->leader_epoch())) found = replica;
  }
  return found;
}

MirrorCluster::MirrorCluster(SimWorld& world, ClusterOptions options)
    : ledger(world),
      cluster(world, with_copiers(std::move(options), *this)),
      client(world, ledger, "operator", cluster.brokers(), kMirrorLetter) {
  cluster.start_all();
}

void MirrorCluster::publish() {
  for (const auto& [node, copier] : copiers) {
    if (copier.expired()) continue;
    cluster.node(node - 1)->services().runtime.post([this, weak = copier] {
      if (const auto running = weak.lock()) running->set_sources({{"m", source}});
    });
  }
}

std::optional<broker::CopyProgress> MirrorCluster::progress(const TopicPartition& tp) {
  const replication::Partition* replica = leading_replica(cluster, tp);
  if (const auto copier = replica ? copiers[replica->leader()].lock() : nullptr)
    for (const broker::CopyProgress& progress : copier->progress())
      if (progress.tp == tp) return progress;
  return std::nullopt;
}

}  // namespace weir::sim
