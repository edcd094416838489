#include "replication/quorum/identity.h"

#include <utility>

#include <fmt/format.h>

#include "replication/call.h"
#include "replication/metadata/weir_version.h"

namespace weir::replication {

namespace {

uint32_t starts_in(const Uuid& id) {
  return load_be<uint32_t>(id.bytes.data()) == kIncarnationMark ? load_be<uint32_t>(&id.bytes[12]) : 0;
}

}  // namespace

Uuid draw_incarnation(Random& random, uint32_t starts, WeirVersion level_max) {
  Uuid id = Uuid::from_random(random.next(), random.next());
  store_be<uint32_t>(&id.bytes[12], starts);
  return with_level(id, level_max);
}

bool has_older_directory(const Uuid& later, const Uuid& earlier) {
  return starts_in(later) > 0 && starts_in(later) <= starts_in(earlier);
}

void ask_identity(Transport& transport, BrokerId to, Lane lane, Duration timeout,
                  std::function<void(Result<NodeIdentity>)> done) {
  constexpr int16_t kFirstWithTags = 3;
  call<wire::ApiVersionsResponse>(
      transport, to, lane, wire::ApiVersionsRequest{"weir-node", "1"}, kFirstWithTags, timeout,
      [done = std::move(done)](Result<wire::ApiVersionsResponse> answer) {
        done(answer ? Result<NodeIdentity>(std::move(answer->identity)) : Result<NodeIdentity>(answer.error()));
      });
}

Error duplicate_node(BrokerId id) {
  return {ErrorCode::duplicate_broker_registration, "node",
          fmt::format("another process is already running as node {} of this cluster, so this one ends. Give each node "
                      "its own node.id and log directory; to replace the node, stop the other process first",
                      id)};
}

}  // namespace weir::replication
