#include "tests/sim/store.h"

#include <optional>

#include "base/text/diag.h"
#include "base/util/lifetime.h"

namespace weir::sim {

class SimStore::Line final : public objects::RemoteStore {
 public:
  Line(SimStore& store, SimRuntime& runtime) : store_(store), runtime_(runtime) {}

  void put(const std::string& name, BufferChain bytes, Done<void> done) override {
    std::string text;
    for (const Buffer& part : bytes) text += as_string(part);
    const auto whole = std::make_shared<const std::string>(std::move(text));
    store_.written_.emplace(name, whole);
    const auto apply = [name, whole](Objects& objects) {
      objects[name] = whole;
      return Status();
    };
    send<void>(Call::put, name, apply, done);
  }

  void get(const std::string& name, uint64_t from, size_t bytes_max, Done<std::string> done) override {
    const auto apply = [=](Objects& objects) -> Result<std::string> {
      const auto found = objects.find(name);
      if (found == objects.end()) return Error::complete(ErrorCode::not_found, "store", name + " does not exist");
      return found->second->substr(std::min<size_t>(from, found->second->size()), bytes_max);
    };
    send<std::string>(Call::get, name, apply, done);
  }

  void list(const std::string& folder, const std::string& after, size_t count_max, Done<Names> done) override {
    const auto apply = [prefix = folder + "/", after, count_max](Objects& objects) -> Result<Names> {
      Names names;
      for (auto it = objects.upper_bound(prefix + after);
           it != objects.end() && it->first.starts_with(prefix) && names.size() < count_max; ++it)
        names.push_back(it->first.substr(prefix.size()));
      return names;
    };
    send<Names>(Call::list, folder, apply, done);
  }

  void remove(const std::string& name, Done<void> done) override {
    const auto apply = [name](Objects& objects) {
      objects.erase(name);
      return Status();
    };
    send<void>(Call::remove, name, apply, done);
  }

  std::string place() const override { return kPlace; }
  bool is_folder() const override { return store_.is_folder_; }

 private:
  std::optional<Fault::Kind> draw_fault(Call call) {
    Fault& fault = store_.fault(call);
    if (fault.percent == 0 || fault.calls == 0 || !store_.world_.random().chance(fault.percent, 100))
      return std::nullopt;
    --fault.calls;
    return fault.kind;
  }

  template <class T>
  void send(Call call, const std::string& name, const std::function<Result<T>(Objects&)>& apply, const Done<T>& done) {
    if (runtime_.dead() || runtime_.node().doomed()) return;
    SimWorld& world = store_.world_;
    ++store_.requests_[static_cast<size_t>(call)];
    for (const auto& watcher : store_.watchers) watcher(runtime_.node(), call, name);
    const Duration way = (store_.latency + Duration(world.random().below(store_.latency.count() + 1))) / 2;
    const auto answer = [&world, runtime = &runtime_, guarded = Done<T>(lifetime_.guard(done))](Duration in,
                                                                                                Result<T> result) {
      world.schedule_in(in, Trace::network, 0, [runtime, guarded, result = std::move(result)]() mutable {
        runtime->ready(
            [guarded = std::move(guarded), result = std::move(result)]() mutable { guarded(std::move(result)); });
      });
    };
    const auto effect = [store = &store_, machine = &runtime_.node(), apply] {
      return apply(store->unmounted.contains(machine) ? store->private_[machine->index()] : store->objects_);
    };
    const std::optional<Fault::Kind> fault = draw_fault(call);
    if (!fault) return world.schedule_in(way, Trace::network, 0, [=] { answer(way, effect()); });
    const bool is_silent = fault == Fault::Kind::hangs || fault == Fault::Kind::unanswered;
    answer(is_silent ? kGivesUpAfter : 2 * way,
           Error::complete(ErrorCode::io_error, "store", is_silent ? "the store is silent" : "the store refuses"));
    if (fault != Fault::Kind::unanswered && fault != Fault::Kind::late) return;
    world.schedule_in(is_silent ? way : Duration(world.random().below(kLateMax.count())), Trace::network, 0,
                      [effect] { (void)effect().ok(); });
  }

  SimStore& store_;
  SimRuntime& runtime_;
  Lifetime lifetime_;
};

std::shared_ptr<objects::RemoteStore> SimStore::open(SimRuntime& runtime) {
  return std::make_shared<Line>(*this, runtime);
}

void SimStore::lose(const std::string& name) {
  WEIR_INFO("sim: the store loses {}", name);
  lost_.insert(name);
  objects_.erase(name);
}

}  // namespace weir::sim
