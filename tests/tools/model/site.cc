#include "tests/tools/model/site.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "broker/services/registry/schema_registry.h"
#include "tools/admin/manage/errors.h"
#include "tools/services/mirror/mirror_service.h"

namespace weir::model {
namespace {

std::map<BrokerId, bool> fenced_by_broker(broker::Services& node) {
  std::map<BrokerId, bool> fenced;
  for (const auto& [id, broker] : node.image().brokers) fenced[id] = broker->fenced;
  return fenced;
}

}  // namespace

Site::Site(sim::SimWorld& world, std::string name, int nodes)
    : name_(std::move(name)), cluster_(world, cluster_options(nodes)) {}

sim::ClusterOptions Site::cluster_options(int nodes) {
  sim::ClusterOptions options;
  options.nodes = nodes;
  options.letter = name_[0];
  options.jobs = true;
  options.config = {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
                    {"super.users", auth::kAnonymous},
                    {"auto.create.topics.enable", "false"},
                    {"log.retention.check.interval.ms", "1000"},
                    {"log.cleaner.backoff.ms", "1000"},
                    {"log.cleaner.dedupe.buffer.size", "1048576"}};
  options.services.emplace_back(
      [](broker::LocalNode& node) { return std::make_unique<broker::registry::SchemaRegistry>(node); });
  options.services.emplace_back([this](broker::LocalNode& local) {
    broker::Services& node = local.services();
    const auto make_copier = [&node](auto record) {
      return broker::Copier::make(node.runtime, node.replicas, std::move(record));
    };
    const auto way = [this]() -> Result<client::ClientOptions> { return client_options(); };
    const auto brokers = [&node] { return fenced_by_broker(node); };
    return std::make_unique<mirror::MirrorService>(local, mirror::Host{make_copier, way, brokers, no_ledger_});
  });
  return options;
}

client::ClientOptions Site::client_options() const {
  client::ClientOptions options;
  for (int i = 0; i < nodes(); ++i)
    options.bootstrap.push_back({sim::SimCluster::host(i, name_[0]), sim::SimCluster::kPort});
  return options;
}

std::string Site::address() const { return client_options().bootstrap.front().to_string(); }

bool Site::allows(const std::string& user, auth::Operation operation, const std::string& topic) {
  return cluster_.local(0).authority.allows({user, "10.0.0.1"}, operation, auth::ResourceType::topic, topic);
}

bool Site::serves() {
  for (int i = 0; i < nodes(); ++i) {
    if (!cluster_.up(i) || !cluster_.node(i)->ready()) return false;
    const auto fenced = fenced_by_broker(cluster_.node(i)->services());
    if (std::ranges::count_if(fenced, [](const auto& broker) { return !broker.second; }) < nodes()) return false;
  }
  return true;
}

Status Site::start() {
  cluster_.start_all();
  client_ = client::Client(client_options());
  for (client::Patience patience(60'000, 100); !serves();)
    if (!patience.pause()) return manage::failed(fmt::format("{} does not start. {}", name_, cluster_.start_error()));
  return {};
}

Status Site::stop(int node) {
  cluster_.stop(node);
  for (client::Patience patience(60'000, 100); cluster_.up(node); cluster_.reap())
    if (!patience.pause()) return manage::failed(fmt::format("node {} of {} does not stop", node + 1, name_));
  return {};
}

void Site::kill_all() {
  for (int i = 0; i < nodes(); ++i) kill(i);
}

void Site::wipe() {
  kill_all();
  for (int i = 0; i < nodes(); ++i) cluster_.machine(i).fs().wipe();
}

}  // namespace weir::model
