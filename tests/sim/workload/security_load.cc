#include "tests/sim/workload/security_load.h"

#include <fmt/format.h>

#include "base/wire/messages/alter_client_quotas.h"
#include "base/wire/messages/alter_user_scram_credentials.h"
#include "base/wire/messages/create_acls.h"
#include "base/wire/messages/delete_acls.h"
#include "tests/sim/sim_cluster.h"

namespace weir::sim {
namespace {

// A broker that took longer may have sent the request to the controller twice, and the first copy may still arrive.
constexpr Duration kSentOnceWithin = 1s;

template <class Results>
ErrorCode outcome_of_change(ErrorCode sent, const Results& results) {
  return sent == ErrorCode::none ? static_cast<ErrorCode>(results.at(0).error_code) : sent;
}

}  // namespace

SecurityLoad::SecurityLoad(SimWorld& world, SimCluster& cluster, Ledger& ledger, const std::string& name)
    : ScriptedClient(world, ledger, name, cluster.brokers()), cluster_(cluster) {
  spawn(run());
}

Script SecurityLoad::change_acl(std::string name, int value) {
  constexpr auto kTopic = static_cast<int8_t>(auth::ResourceType::topic),
                 kLiteral = static_cast<int8_t>(auth::Pattern::literal),
                 kRead = static_cast<int8_t>(auth::Operation::read), kAllow = static_cast<int8_t>(auth::Effect::allow);
  if (value > 0) {
    wire::CreateAclsRequest request;
    request.creations.push_back({kTopic, std::move(name), kLiteral, "User:reader", "*", kRead, kAllow});
    wire::CreateAclsResponse response;
    const Code code = co_await ask(any_broker(), Lane::controller, request, 3, response);
    co_return outcome_of_change(code, response.results);
  }
  wire::DeleteAclsRequest request;
  request.filters.push_back({kTopic, std::move(name), kLiteral, "User:reader", "*", kRead, kAllow});
  wire::DeleteAclsResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 3, response);
  co_return outcome_of_change(code, response.filter_results);
}

Script SecurityLoad::change_user(std::string name, int value) {
  constexpr auto kMechanism = static_cast<int8_t>(auth::Scram::sha256);
  const std::vector<uint8_t> bytes(32, 7);
  wire::AlterUserScramCredentialsRequest request;
  if (value > 0)
    request.upsertions.push_back({std::move(name), kMechanism, auth::kScramIterationsMin + value, bytes, bytes});
  else
    request.deletions.push_back({std::move(name), kMechanism});
  wire::AlterUserScramCredentialsResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 0, response);
  co_return outcome_of_change(code, response.results);
}

Script SecurityLoad::change_quota(std::string name, int value) {
  wire::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  entry.entity.push_back({auth::kUserEntity, std::move(name)});
  entry.ops.push_back({auth::kProducerByteRate, static_cast<double>(value), value == 0});
  wire::AlterClientQuotasResponse response;
  const Code code = co_await ask(any_broker(), Lane::controller, request, 1, response);
  co_return outcome_of_change(code, response.entries);
}

Script SecurityLoad::run() {
  while (!finishing_ || !acknowledged_) {
    co_await pause(random().chance(1, 2) ? 20ms : 600ms);
    size_t at = random().below(items_.size() + 1);
    if (at == items_.size() || !items_[at].doubtful.empty() || random().chance(1, 5)) {
      at = items_.size();
      items_.push_back({static_cast<Kind>(at % 3), fmt::format("item{}", at)});
    }
    Item& item = items_[at];
    const bool removes = item.acknowledged > 0 && (item.kind == Kind::acl || random().chance(1, 2));
    const int value = removes ? 0 : item.kind == Kind::acl ? 1 : 1 + static_cast<int>(random().below(1000));
    const MonoTime began = runtime().now();
    Script change = item.kind == Kind::acl    ? change_acl(item.name, value)
                    : item.kind == Kind::user ? change_user(item.name, value)
                                              : change_quota(item.name, value);
    const Code code = co_await change;
    if (code == Code::none) item.acknowledged = value;
    if (code != Code::none || runtime().now() - began > kSentOnceWithin) item.doubtful.insert(value);
    acknowledged_ = acknowledged_ || code == Code::none;
  }
  ended_ = true;
  co_return Code::none;
}

SecurityLoad::Values SecurityLoad::values_in(const replication::MetadataImage& image) {
  Values values;
  for (const auto& [acl, id] : *image.acls) ++values[acl.name];
  for (const auto& [name, credentials] : *image.users)
    values[name] += credentials.at(auth::Scram::sha256).iterations - auth::kScramIterationsMin;
  for (const auto& [entity, quotas] : *image.quotas)
    values[entity.at(auth::kUserEntity).value_or("")] += static_cast<int>(quotas.at(auth::kProducerByteRate));
  return values;
}

bool SecurityLoad::agrees(Values values, std::string& why) const {
  constexpr const char* kKinds[] = {"ACL", "user", "quota"};
  for (const Item& item : items_) {
    const int value = values[item.name];
    values.erase(item.name);
    if (value == item.acknowledged || item.doubtful.contains(value)) continue;
    why = fmt::format("the {} {} is {}, but {} was acknowledged (0: none)", kKinds[static_cast<size_t>(item.kind)],
                      item.name, value, item.acknowledged);
    return false;
  }
  if (!values.empty()) why = fmt::format("nobody has created '{}'", values.begin()->first);
  return values.empty();
}

bool SecurityLoad::settled(std::string& why) {
  if (!ended_) {
    why = "no change of an ACL, user or quota is acknowledged";
    return false;
  }
  replication::ImagePtr first;
  for (int i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.up(i)) {
      why = fmt::format("node {} is down", i + 1);
      return false;
    }
    const replication::ImagePtr image = cluster_.node(i)->services().quorum.image();
    if (!agrees(values_in(*image), why)) {
      why = fmt::format("on node {}, {}", i + 1, why);
      return false;
    }
    if (!first) first = image;
    if (*image->acls != *first->acls || *image->users != *first->users || *image->quotas != *first->quotas) {
      why = fmt::format("nodes 1 and {} differ in their ACLs, users or quotas", i + 1);
      return false;
    }
  }
  return true;
}

}  // namespace weir::sim
