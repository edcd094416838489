#include "tools/services/mirror/state/access_notes.h"

#include <algorithm>
#include <array>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/node_clock.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shortened.h"

namespace weir::mirror {
namespace {

/// A large change is not atomic, and is written in the order of its keys. A hash must be pending before it is copied,
/// or its ACL would seem to have been removed here.
constexpr std::array kLedgerNotes{std::pair("sync/about-to-copy", &copy::AccessLedger::pending),
                                  std::pair("sync/access", &copy::AccessLedger::copied),
                                  std::pair("sync/access-local", &copy::AccessLedger::local)};

constexpr const char* kRevokedKey = "sync/revoked";
constexpr size_t kRevocationsMax = 100;
constexpr int64_t kRevocationKeptMs = 3'600'000;

struct Revocation {
  WallMillis time_ms = 0;
  std::string acl{};
  std::string topic{};  // its name or prefix; empty for all topics, and for another kind of resource
  bool is_prefix = false;

  void fields(auto& v) const {
    v.field("time_ms", time_ms).field("acl", acl).field("topic", topic).field("is_prefix", is_prefix);
  }
};
struct Revocations {
  std::vector<Revocation> all{};
  void fields(auto& v) const { v.field("all", all); }
};

/// An ACL on another kind of resource may concern any copy.
bool covers_a_copy(const auth::Acl& acl, const State& state, const copy::Topics& here) {
  const bool covers_all = acl.type != auth::ResourceType::topic || acl.name == "*";
  for (auto at = state.topics.lower_bound(covers_all ? "" : acl.name);
       at != state.topics.end() && (covers_all || acl.covers(at->first)); ++at)
    if (here.contains(at->first)) return true;
  return false;
}

std::vector<Revocation> stored_revocations(const State& state, WallMillis now) {
  if (!state.notes.contains(kRevokedKey)) return {};
  auto stored = JsonFields::parse<Revocations>(state.notes.at(kRevokedKey));
  if (!stored) return {};
  const WallMillis sure_ms = now - NodeClock::of_process().doubt_ms();
  std::erase_if(stored->all, [&](const Revocation& r) { return r.time_ms < sure_ms - kRevocationKeptMs; });
  return stored->all;
}

}  // namespace

copy::AccessLedger stored_ledger(const State& state) {
  copy::AccessLedger out;
  for (const auto& [key, hashes] : kLedgerNotes) {
    const auto stored = state.notes.find(key);
    if (stored == state.notes.end()) continue;
    std::istringstream in(stored->second);
    for (int64_t hash = 0; in >> hash;) (out.*hashes).insert(hash);
  }
  return out;
}

Change ledger_change(const State& state, const copy::AccessLedger& ledger) {
  const copy::AccessLedger stored = stored_ledger(state);
  Change change;
  for (const auto& [key, hashes] : kLedgerNotes)
    if (ledger.*hashes != stored.*hashes) change.notes[key] = fmt::format("{}", fmt::join(ledger.*hashes, " "));
  return change;
}

Change revocations_change(const State& state, const copy::AccessPlan& plan, const copy::Topics& here, WallMillis now) {
  if (plan.add.empty() && plan.remove.empty()) return {};
  Revocations revocations{stored_revocations(state, now)};
  size_t changes = 0;
  const auto take = [&](const auth::Acl& acl, bool takes_right) {
    const std::string text = shortened(printable(acl.text()), 300);
    changes += std::erase_if(revocations.all, [&](const Revocation& r) { return r.acl == text; });
    const bool is_on_topic = acl.type == auth::ResourceType::topic;
    // What comes with a new topic or a new mirror takes nothing away.
    const bool is_in_use = takes_right && covers_a_copy(acl, state, here);
    if (!is_in_use || acl.principal == copy::kPlaceholderUser) return;
    revocations.all.push_back(
        {now, text, is_on_topic && acl.name != "*" ? acl.name : "", acl.pattern == auth::Pattern::prefixed});
    if (revocations.all.size() > kRevocationsMax) revocations.all.erase(revocations.all.begin());
    ++changes;
  };
  for (const auth::Acl& acl : plan.add) take(acl, acl.effect == auth::Effect::deny);
  for (const auth::Acl& acl : plan.remove) take(acl, acl.effect == auth::Effect::allow);
  return changes == 0 ? Change() : Change{.notes = {{kRevokedKey, JsonWriter().value(revocations).take()}}};
}

std::vector<std::string> recent_revocations(const State& state, const std::set<std::string>& topics, WallMillis now) {
  std::vector<std::string> out;
  for (const Revocation& r : stored_revocations(state, now)) {
    const auto is_covered = [&](const std::string& topic) {
      return r.is_prefix ? topic.starts_with(r.topic) : topic == r.topic;
    };
    if (r.topic.empty() || std::ranges::any_of(topics, is_covered)) out.push_back(r.acl);
  }
  return out;
}

}  // namespace weir::mirror
