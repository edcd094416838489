#include "broker/fetch/fetch_handler.h"

#include "base/util/check.h"
#include "broker/fetch/fetch_op.h"

namespace weir::broker {

FetchHandler::FetchHandler(io::Runtime& runtime, replication::ReplicaManager& replicas, FetchOptions options)
    : runtime_(runtime), replicas_(replicas), options_(options), sessions_(options.sessions) {}

FetchHandler::~FetchHandler() {
  for (const auto& op : ops_) op->abandon();
}

std::weak_ptr<FetchOp> FetchHandler::handle(FetchContext context, wire::FetchRequest request, int16_t version,
                                            Reply reply) {
  FetchSessions::Opened opened = sessions_.open(request, version, runtime_.now(), runtime_.random(), context.principal);
  if (opened.error != ErrorCode::none) {
    wire::FetchResponse response;
    response.error_code = static_cast<int16_t>(opened.error);
    reply(std::move(response));
    return {};
  }
  auto op = std::make_shared<FetchOp>(*this, std::move(context), std::move(request), version, std::move(opened),
                                      std::move(reply));
  op->slot = ops_.size();
  ops_.push_back(op);
  if (op->replica() >= 0) replicas_.follower_asked(op->replica());
  auto& queue = op->session()->fetches;
  std::vector<std::shared_ptr<FetchOp>> before;
  before.reserve(queue.size());
  for (FetchOp* older : queue) before.push_back(older->shared_from_this());
  queue.push_back(op.get());
  if (before.empty()) op->start();
  for (const auto& older : before) older->hurry();
  return op;
}

/// The caller keeps `op` alive.
void FetchHandler::finished(FetchOp& op) {
  ops_.back()->slot = op.slot;
  std::swap(ops_[op.slot], ops_.back());
  ops_.pop_back();
  if (op.replica() >= 0) replicas_.follower_answered(op.replica());
  auto& queue = op.session()->fetches;
  CHECK(queue.front() == &op, "the fetches of a session are answered in order");
  queue.erase(queue.begin());
  if (queue.empty()) return;
  // Deferred, so that the reply to the older fetch is sent first.
  runtime_.defer([weak = queue.front()->weak_from_this()] {
    if (const auto next = weak.lock()) next->start();
  });
}

}  // namespace weir::broker
