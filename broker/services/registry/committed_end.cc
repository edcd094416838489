#include "broker/services/registry/committed_end.h"

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_fields.h"
#include "base/util/gather.h"

namespace weir::broker::registry {
namespace {

constexpr const char* kEndPath = "/v1/schemas/end";
constexpr Duration kEndTimeout = 2s;
constexpr Offset kNoTopic = -1, kUnknownEnd = -2;

}  // namespace

service::Route CommittedEnd::route() {
  const auto handle = [this](const service::Request&, const service::Respond& respond) {
    const Done tell = [respond](const Result<Offset>& end) {
      respond(service::json_reply(fmt::format(R"({{"end":{}}})", end ? *end : kUnknownEnd)));
    };
    node_.runtime.post([this, tell] { node_.topic(kSchemasTopic) ? log_.confirm_end(tell) : tell(kNoTopic); });
  };
  return {.method = "GET",
          .path = kEndPath,
          .permission = service::reads(auth::Operation::cluster_action, service::cluster(), auth::Quota::none),
          .handle = handle,
          .for_commands = true};
}

void CommittedEnd::ask(BrokerId other, const Done& done) {
  const auto take = [done](const Result<service::Reply>& reply) {
    Offset end = kUnknownEnd;
    const auto read = [&](JsonFields& in) { in.field("end", end); };
    const bool known = reply && JsonFields::parse(reply->body, JsonFields::Check::none, read) && end != kUnknownEnd;
    known ? done(end) : done(ErrorCode::leader_not_available);
  };
  node_.call_on(replication::Lane::schema_end, other, {"GET", kEndPath}, kEndTimeout, take);
}

void CommittedEnd::find(const Done& done) {
  if (!node_.topic(kSchemasTopic)) return confirm_absence(done);
  const BrokerId leader = node_.leader({kSchemasTopic, 0});
  if (leader == kNoBroker) return done(ErrorCode::leader_not_available);
  ask(leader, [done](const Result<Offset>& end) {
    end&&* end == kNoTopic ? done(ErrorCode::leader_not_available) : done(end);
  });
}

/// Looking creates no topic, as long as most brokers can say that there is none.
void CommittedEnd::confirm_absence(const Done& done) {
  std::vector<BrokerId> up;
  const auto& brokers = node_.services().image().brokers;
  for (const auto& [id, broker] : brokers)
    if (!broker->fenced) up.push_back(id);
  if (up.size() * 2 <= brokers.size())
    return node_.ensure_topic(kSchemasTopic, [done](ErrorCode) { done(ErrorCode::leader_not_available); });
  gather<Offset>(
      up.size(), [&](size_t i, const Done& answered) { ask(up[i], answered); },
      [done](const Result<std::vector<Offset>>& ends) { ends ? done(std::ranges::max(*ends)) : done(ends.error()); });
}

}  // namespace weir::broker::registry
