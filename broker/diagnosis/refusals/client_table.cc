#include "broker/diagnosis/refusals/client_table.h"

#include <algorithm>
#include <tuple>

#include "base/util/shares.h"

namespace weir::broker {
namespace {

constexpr size_t kClientTextMax = 300;
// A client that is still there after a longer delay has timed out and asked again.
constexpr Duration kHeldBackMax = 45s;

/// A new string, since one that is cut keeps its memory.
std::string kept_text(std::string_view text) { return std::string(text.substr(0, kClientTextMax)); }

/// Only what is retried depends on the state of a group. Otherwise groups do not matter, since many are random.
ClientTable::Runs::key_type run_key(const auth::Identity& who, const ClientRefusal& r) {
  if (who.host.empty() && !r.transactional_id.empty()) return {r.error, r.api, kept_text(r.transactional_id)};
  return {r.error,
          r.api,
          r.topic,
          r.is_retried() ? r.group : "",
          r.listener,
          kept_text(who.principal),
          kept_text(who.host)};
}

size_t topic_hash(std::string_view name, const Uuid& id) {
  return name.empty() ? std::hash<Uuid>()(id) : std::hash<std::string_view>()(name);
}

struct Evictable {
  std::string_view holder;
  std::tuple<bool, size_t, MonoTime> worth;
  const void* entry;
};

std::string_view share_holder(const auth::Identity& who, bool logged_in) {
  return logged_in && who.principal != auth::kAnonymous ? who.principal : who.host;
}

std::set<const void*> worth_keeping(std::vector<Evictable> all) {
  std::ranges::stable_sort(all, {}, &Evictable::worth);
  Shares::trim(all, ClientTable::kKeptMax, [](const Evictable& e) { return e.holder; });
  std::set<const void*> kept;
  for (const Evictable& e : all) kept.insert(e.entry);
  return kept;
}

}  // namespace

KnownClient::Topic* KnownClient::find_topic(std::string_view name, const Uuid& topic_id) {
  if (topics.size() == kTopicsMax && !listed_[topic_hash(name, topic_id) % listed_.size()]) return nullptr;
  for (size_t tried = 0; tried < topics.size(); ++tried, ++found_at_) {
    if (found_at_ >= topics.size()) found_at_ = 0;
    Topic& topic = topics[found_at_];
    if (name.empty() ? topic.id == topic_id : topic.name == name) return &topic;
  }
  return nullptr;
}

KnownClient::Topic* KnownClient::add_topic(const std::string& name, const Uuid& topic_id) {
  Topic* topic = find_topic(name, {});
  if (!topic && topics.size() < kTopicsMax) topic = &topics.emplace_back(Topic{name});
  if (!topic || topic->id == topic_id) return topic;
  topic->id = topic_id;
  listed_.reset();
  for (size_t i = 0; topics.size() == kTopicsMax && i < kTopicsMax; ++i)
    listed_.set(topic_hash(topics[i].name, {}) % listed_.size()).set(topic_hash("", topics[i].id) % listed_.size());
  return topic;
}

void KnownClient::add_bytes(Topic* topic, bool written, size_t bytes, MonoTime now) {
  (written ? in : out).add(bytes, now);
  if (!topic) return;
  (written ? topic->in : topic->out).add(bytes, now);
  (written ? topic->writes : topic->reads) = true;
  topic->last = now;
}

void KnownClient::add_group(std::string_view group) {
  if (group.size() > kClientTextMax || std::ranges::find(groups, group) != groups.end()) return;
  if (groups.size() == kGroupsMax) groups.erase(groups.begin());
  groups.emplace_back(group);
}

bool KnownClient::Refused::lasts(MonoTime now) const {
  const auto of = run.lock();
  return of && (count > 1 || of->ids_vary()) && of->times.lasts(now) && last >= of->times.since() &&
         now - last <= RunTimes::kPauseMax;
}

bool KnownClient::has_lasting_error(MonoTime now) const {
  return std::ranges::any_of(errors, [&](const Refused& error) { return error.lasts(now); });
}

void KnownClient::on_success(std::string_view api, const std::function<bool(const ClientRefusal&)>& succeeded,
                             MonoTime now) {
  awaits_success = false;
  for (Refused& error : errors) {
    const auto run = error.awaits_success ? error.run.lock() : nullptr;
    if (run && run->latest.api == api && succeeded(run->latest)) run->times.end();
    error.awaits_success = run && run->times.is_open(now);
    awaits_success = awaits_success || error.awaits_success;
  }
}

std::shared_ptr<KnownClient> ClientTable::client(std::string_view id, const auth::Identity& who, MonoTime now) {
  if (clients_.size() >= trim_clients_at_) trim_clients(now);
  const auto [at, added] = clients_.try_emplace(
      {std::string(id.substr(0, KnownClient::kIdMax)), kept_text(who.principal), kept_text(who.host)});
  if (added) {
    at->second = std::make_shared<KnownClient>();
    at->second->id = at->first[0];
    at->second->who = {at->first[1], at->first[2]};
  }
  at->second->last = now;
  return at->second;
}

void ClientTable::refused(KnownClient* client, ClientRefusal refusal, MonoTime now, int64_t count) {
  totals_[{refusal.api, refusal.error}] += count;
  if (!client || refusal.kind == ClientRefusal::Kind::none) return;
  if (refusal.kind == ClientRefusal::Kind::logins) suspect(refusal, now);
  const auto run = extend_run(client->who, client->id, std::move(refusal), now, count);
  auto& errors = client->errors;
  const auto known = std::ranges::find_if(errors, [&](const auto& error) { return error.run.lock() == run; });
  if (known != errors.end()) {
    count += known->count;
    errors.erase(known);
  } else if (errors.size() == KnownClient::kErrorsMax) {
    errors.erase(std::ranges::min_element(errors, {}, [&](const auto& error) { return error.lasts(now); }));
  }
  const bool awaits = run->latest.nature != ClientRefusal::Nature::rejected;
  errors.push_back({run, count, now, awaits});
  client->awaits_success = client->awaits_success || awaits;
}

std::shared_ptr<RefusalRun> ClientTable::extend_run(const auth::Identity& who, const std::string& client_id,
                                                    ClientRefusal refusal, MonoTime now, int64_t count) {
  for (std::string* text : {&refusal.topic, &refusal.group, &refusal.transactional_id, &refusal.detail})
    if (text->size() > kClientTextMax) *text = kept_text(*text);
  if (runs_.size() >= kKeptMax + kKeptMax / 4) trim_runs(now);
  std::shared_ptr<RefusalRun>& run = runs_[run_key(who, refusal)];
  // Not make_shared: the clients' weak pointers would keep its memory.
  if (!run) run.reset(new RefusalRun{.who = who});
  const bool continues = run->times.is_open(now);
  if (continues) refusal.topic = run->latest.topic;  // those of transactions vary
  run->id_changes = continues ? run->id_changes + (run->client_id == client_id ? 0 : 1) : 0;
  run->groups_vary = continues && (run->groups_vary || run->latest.group != refusal.group);
  run->count = (continues ? run->count : 0) + count;
  run->client_id = client_id;
  run->last = now;
  if (refusal.severity > service::Severity::info) run->severe_until = now + RunTimes::kPauseMax;
  run->latest = std::move(refusal);
  recur(*run, now);
  return run;
}

void ClientTable::recur(RefusalRun& run, MonoTime now) {
  const bool lasted = run.times.lasts(now);
  run.times.add(now, run.latest.patience);
  if (!run.times.lasts(now)) return;
  run.lasted_at = now;
  if (lasted) return;
  // A client that gives up one request and fails with the next still has the same problem.
  const auto concern = [](const RefusalRun& r) {
    return std::tie(r.latest.kind, r.latest.topic, r.latest.group, r.latest.listener, r.who);
  };
  run.began = run.times.since();
  for (const auto& [key, other] : runs_) {
    if (other->lasted_at >= run.times.since() - RunTimes::kQuietMin && other->times.is_open(now) &&
        concern(*other) == concern(run))
      run.began = std::min(run.began, other->began);
  }
}

void ClientTable::end_run(const auth::Identity& who, const ClientRefusal& refusal) {
  const auto found = runs_.find(run_key(who, refusal));
  if (found != runs_.end() && found->second->latest.nature != ClientRefusal::Nature::rejected)
    found->second->times.end();
}

void ClientTable::on_login(const auth::Identity& who, const std::string& listener) {
  for (const RefusalCause cause : {RefusalCause::login_failed, RefusalCause::login_undecided}) {
    const ClientRefusal refusal = connection_refusal(cause, listener, "");
    end_run(who, refusal);
    end_run({}, refusal);
  }
}

void ClientTable::on_cluster_change(const std::vector<std::string>& topics) {
  if (runs_.empty()) return;
  const std::set<std::string_view> changed(topics.begin(), topics.end());
  // Coordinators live in internal topics.
  const bool concerns_all = topics.empty() || std::ranges::any_of(topics, [](auto& t) { return t.starts_with("__"); });
  for (const auto& [key, run] : runs_) {
    const ClientRefusal& r = run->latest;
    if ((r.is_retried() && changed.contains(r.topic)) || (r.nature == ClientRefusal::Nature::outage && concerns_all))
      run->times.end();
  }
}

void ClientTable::tick(MonoTime now) {
  for (const auto& [key, run] : runs_)
    if (now - run->last < std::min(run->latest.delay, kHeldBackMax)) recur(*run, now);
  churn.tick(now);
  if (now < next_expiry_) return;
  next_expiry_ = now + kKeptFor / 10;
  const MonoTime oldest = now - kKeptFor;
  std::erase_if(runs_, [&](const auto& e) { return e.second->last < oldest; });
  std::erase_if(clients_, [&](const auto& e) { return e.second.use_count() == 1 && e.second->last < oldest; });
  for (const auto& [key, client] : clients_) {
    std::erase_if(client->errors, [&](const auto& error) { return error.last < oldest; });
    // The fetches of a session do not name a quiet topic, so one goes only to make room.
    if (client->topics.size() == KnownClient::kTopicsMax)
      std::erase_if(client->topics, [&](const auto& topic) { return topic.last < oldest; });
  }
}

void ClientTable::trim_clients(MonoTime now) {
  std::vector<Evictable> gone;
  for (const auto& [key, c] : clients_) {
    if (c.use_count() == 1)
      gone.push_back(
          {share_holder(c->who, c->logged_in), {c->has_lasting_error(now), !c->errors.empty(), c->last}, c.get()});
  }
  const auto kept = worth_keeping(std::move(gone));
  std::erase_if(clients_, [&](const auto& e) { return e.second.use_count() == 1 && !kept.contains(e.second.get()); });
  trim_clients_at_ = std::max(kKeptMax, clients_.size()) * 5 / 4;
}

void ClientTable::trim_runs(MonoTime now) {
  std::vector<Evictable> all;
  all.reserve(runs_.size());
  for (const auto& [key, run] : runs_) {
    const RunTimes& r = run->times;
    all.push_back({share_holder(run->who, run->latest.kind != ClientRefusal::Kind::logins),
                   {r.lasts(now), r.is_open(now) ? r.repeats() : 0, run->last},
                   run.get()});
  }
  const auto kept = worth_keeping(std::move(all));
  std::erase_if(runs_, [&](const auto& e) { return !kept.contains(e.second.get()); });
}

}  // namespace weir::broker
