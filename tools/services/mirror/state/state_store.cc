#include "tools/services/mirror/state/state_store.h"

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/service/owner.h"
#include "base/util/check.h"

namespace weir::mirror {

StateStore::StateStore(service::Node& node, std::function<void()> changed)
    : loop_(node.runtime), changed_(std::move(changed)), log_(node.state_log(kMirrorsTopic, *this, 16 << 20)) {}

void StateStore::stop() {
  lifetime_.end();
  leads_ = false;
  log_->stop();
}

const State* StateStore::find(const std::string& name) const {
  const auto found = stored_.mirrors.find(name);
  return found == stored_.mirrors.end() || found->second.definition.name.empty() ? nullptr : &found->second;
}

const StateStore::Snapshot& StateStore::snapshot() {
  for (const auto& [name, state] : stored_.mirrors)
    if (find(name) && !snapshot_.contains(name)) snapshot_[name] = std::make_shared<const State>(state);
  return snapshot_;
}

Status StateStore::apply(std::string_view key, std::optional<ConstBytes> value) {
  const std::string_view rest = key.substr(key.find('/') + 1);
  snapshot_.erase(std::string(rest.substr(0, rest.find('/'))));
  untold_ |= key.starts_with("mirror/") || key.starts_with("topic/") || key.find("/incident/diverged/") != key.npos;
  return stored_.replay(key, value ? std::optional(as_string(*value)) : std::nullopt);
}

Status StateStore::replay(const wire::RecordView& record, bool again) {
  return again || leads_ ? Status() : apply(as_string(*record.key), record.value);
}

void StateStore::on_replayed() {
  if (std::exchange(untold_, false)) changed_();
}

void StateStore::write_state(Done done) {
  leads_ ? log_->write(stored_.records(), std::move(done)) : done(mirrors_unavailable());
}

void StateStore::write(const std::string& name, const Records& records, const Done& done) {
  if (!leads_) return done(mirrors_unavailable());
  for (const service::StateRecord& r : records) {
    const Status applied = apply(r.key, r.value ? std::optional(r.value->bytes()) : std::nullopt);
    CHECK(applied.ok(), "a mirror's own record cannot be read");
  }
  log_->write(records, [this, alive = lifetime_.watch(), entry = writing_.insert(name), done](const Status& written) {
    if (alive) writing_.erase(entry);
    if (written) return done({});
    if (alive) {
      leads_ = false;
      loop_.defer(lifetime_.guard([this] { log_->start_over(); }));
    }
    done(mirrors_unavailable());
  });
  on_replayed();
}

void StateStore::save(const std::string& name, const Change& change, const Done& done) {
  const State* state = find(name);
  if (!state) return done(leads_ ? no_such_mirror(name) : mirrors_unavailable());
  const auto records = records_of(*state, change);
  records ? write(name, *records, done) : done(records.error());
}

void StateStore::check_invariants() const {
  for (const auto& [name, shown] : snapshot_) {
    const State* state = find(name);
    CHECK(state != nullptr, "no thread sees a mirror that was removed", name);
    CHECK(shown->definition == state->definition && shown->topics == state->topics && shown->notes == state->notes,
          "a thread starts from the present state", name);
  }
}

Error no_such_mirror(const std::string& name) {
  return Error::complete(ErrorCode::not_found, "mirror",
                         fmt::format("there is no mirror {}; `weir mirror status` lists them", name));
}

Error mirrors_unavailable() {
  return Error::complete(
      ErrorCode::not_leader_or_follower, "mirror",
      fmt::format("{} has no leader that responds, or takes no writes; `weir health` says why", kMirrorsTopic));
}

auth::Rights rights_of_owner(const service::Node& node, const Definition& definition) {
  return service::rights_of(node, service::owner_of_field(definition.owner));
}

bool is_authorized(const service::Node& node, const Definition& definition) {
  return rights_of_owner(node, definition).may(auth::Operation::alter, auth::ResourceType::cluster, auth::kCluster);
}

}  // namespace weir::mirror
