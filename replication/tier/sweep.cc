#include "replication/tier/sweep.h"

#include "base/util/gather.h"

namespace weir::replication {
namespace {

constexpr size_t kSweptAtOnce = 500;

struct Sweeping : std::enable_shared_from_this<Sweeping> {
  Sweeping(TierEnv& of_node, SweepOrder given, Done<size_t> then)
      : env(of_node), order(std::move(given)), done(std::move(then)) {}

  void list() {
    garbage.clear();
    const auto self = shared_from_this();
    env.store.scan(
        order.tier_id.to_string(), "",
        [self](const std::string& name) { return self->order.owner && self->take(name); },
        [self](const Status& listed) {
          if (self->order.owner) listed ? self->remove() : self->finish(listed.error());
        });
  }

  bool take(const std::string& name) {
    const auto object = parse_object_name(name);
    if (!object) return true;
    is_trusted = order.trusts(*object);
    if (!is_trusted || object->end > order.below) return false;
    garbage.push_back(order.tier_id.to_string() + "/" + name);
    return garbage.size() < kSweptAtOnce;
  }

  void remove() {
    if (!is_trusted) return finish(ErrorCode::cancelled);
    const Gather<Status> all([self = shared_from_this()](const Status& outcome) {
      if (!self->order.owner) return;
      if (!outcome) return self->finish(outcome.error());
      self->removed += self->garbage.size();
      self->garbage.size() == kSweptAtOnce ? self->list() : self->finish(self->removed);
    });
    for (const std::string& path : garbage) {
      env.trailers.erase(path);
      env.store.remove(path, status_part(all));
    }
    all.seal();
  }

  void finish(Result<size_t> outcome) {
    turn = nullptr;
    done(std::move(outcome));
  }

  TierEnv& env;
  const SweepOrder order;
  const Done<size_t> done;
  CreditLine::Credit turn;
  std::vector<std::string> garbage;
  size_t removed = 0;
  bool is_trusted = true;
};

}  // namespace

void sweep_tier(TierEnv& env, const SweepOrder& order, const Done<size_t>& done) {
  env.sweeps.wait(order.owner, 1, [sweeping = std::make_shared<Sweeping>(env, order, done)](CreditLine::Credit turn) {
    sweeping->turn = std::move(turn);
    if (sweeping->turn) sweeping->list();
  });
}

}  // namespace weir::replication
