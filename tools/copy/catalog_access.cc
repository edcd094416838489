#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/text/json_writer.h"
#include "base/wire/messages/alter_client_quotas.h"
#include "tools/copy/bulk_requests.h"
#include "tools/manage/acls.h"
#include "tools/manage/quantities.h"
#include "tools/manage/quotas.h"

namespace weir::copy {
namespace {

/// Mirrors store these hashes, so they must not change.
int64_t access_hash(const JsonWriter& identity) {
  uint64_t out = 0;
  for (const char c : auth::scram_hash(auth::Scram::sha256, identity.text()).substr(0, 8))
    out = out << 8 | static_cast<uint8_t>(c);
  return static_cast<int64_t>(out);
}

int64_t access_hash(const auth::Acl& acl) {
  JsonWriter w;
  w.value(static_cast<int>(acl.type)).value(static_cast<int>(acl.pattern)).value(acl.name).value(acl.principal);
  return access_hash(w.value(acl.host).value(static_cast<int>(acl.operation)).value(static_cast<int>(acl.effect)));
}

int64_t access_hash(const auth::QuotaEntity& entity, const std::string& key) {
  JsonWriter w;
  for (const auto& [type, name] : entity) w.value(type).value(name);
  return access_hash(w.value(key));
}

std::string quota_subject(const auth::QuotaEntity& entity) {
  std::string out;
  for (const auto& [type, name] : entity)
    out += fmt::format("{} {}={}", out.empty() ? "of" : ",", type, name.value_or("(default)"));
  return out;
}

bool is_on_cluster(const auth::Acl& acl) {
  return acl.type == auth::ResourceType::cluster && acl.covers(auth::kCluster);
}

bool is_for_nodes(const auth::Acl& acl) {
  return is_on_cluster(acl) &&
         (acl.operation == auth::Operation::cluster_action || acl.operation == auth::Operation::all);
}

void plan_acls(const std::set<auth::Acl>& wanted, const std::set<auth::Acl>& present, const AccessRules& rules,
               bool open_to_all, AccessPlan& plan, Notes& notes) {
  const auto follows = [&](const auth::Acl& acl) {
    return !rules.topics || acl.type != auth::ResourceType::topic || acl.pattern != auth::Pattern::literal ||
           acl.name == "*" || rules.topics(acl.name);
  };
  std::set<std::string> nodes;  // those that are super users need no ACL, and none can harm them
  for (const auth::Acl& acl : present) {
    const bool copied = rules.copied.contains(access_hash(acl));
    if (copied && follows(acl) && !wanted.contains(acl)) {
      plan.remove.insert(acl);
      plan.forgotten.insert(access_hash(acl));
    }
    if (!copied && is_for_nodes(acl) && acl.effect == auth::Effect::allow) nodes.insert(acl.principal);
    open_to_all = open_to_all && !is_on_cluster(acl);
  }
  for (const auth::Acl& acl : wanted) {
    if (present.contains(acl) && follows(acl)) ++plan.equal_acls;
    if (present.contains(acl) || !follows(acl)) continue;
    const bool denies = acl.effect == auth::Effect::deny;
    const auto leave_out = [&](Note::Level level, const std::string& why) {
      notes.push_back({level, "acl", acl.text(), "it is left out, because " + why});
    };
    if (const auto obstacle = obstacle_to(acl)) {
      leave_out(denies ? Note::Level::blocks : Note::Level::missing, *obstacle);
    } else if (open_to_all && is_on_cluster(acl)) {
      leave_out(
          Note::Level::missing,
          "the nodes here may rely on allow.everyone.if.no.acl.found; first allow them and the administrators All "
          "on the cluster with `weir acl allow`");
    } else if (denies && is_for_nodes(acl) &&
               (acl.principal == "User:*" ? !nodes.empty() : nodes.contains(acl.principal))) {
      leave_out(Note::Level::missing,
                "it could lock out the nodes here; add it with `weir acl deny` if they are super users");
    } else {
      ++plan.equal_acls;
      plan.add.insert(acl);
      plan.copied.insert(access_hash(acl));
    }
  }
}

void plan_quotas(const auth::QuotaTable& wanted, const auth::QuotaTable& present, AccessPlan& plan, Notes& notes) {
  const auto value_in = [](const auth::QuotaTable& table, const auth::QuotaEntity& entity, const std::string& key) {
    const auto found = table.find(entity);
    return found != table.end() && found->second.contains(key) ? std::optional(found->second.at(key)) : std::nullopt;
  };
  for (const auto& [entity, values] : present) {
    for (const auto& [key, value] : values) {
      if (value_in(wanted, entity, key) || !plan.copied.contains(access_hash(entity, key))) continue;
      plan.quotas[entity][key] = std::nullopt;
      plan.forgotten.insert(access_hash(entity, key));
    }
  }
  for (const auto& [entity, values] : wanted) {
    for (const auto& [key, value] : values) {
      const auto here = value_in(present, entity, key);
      if (here == value) ++plan.equal_quotas;
      if (here == value) continue;
      if (here && !plan.copied.contains(access_hash(entity, key))) {
        notes.push_back({Note::Level::differs, "quota", quota_subject(entity),
                         fmt::format("{} stays {}, as it was set here; the source has {}", key, *here, value)});
        continue;
      }
      ++plan.equal_quotas;
      plan.quotas[entity][key] = value;
      plan.copied.insert(access_hash(entity, key));
    }
  }
}

/// In this order, nobody is ever allowed more than before or after.
Status send_acls(client::Client& client, const AccessPlan& plan) {
  using enum auth::Effect;
  for (const auto& step : {std::pair(true, deny), {false, allow}, {true, allow}, {false, deny}}) {
    std::set<auth::Acl> acls = step.first ? plan.add : plan.remove;
    std::erase_if(acls, [&](const auth::Acl& acl) { return acl.effect != step.second; });
    if (!acls.empty()) TRY(step.first ? manage::create_acls(client, acls) : manage::delete_acls(client, acls));
  }
  return {};
}

Status send_quotas(client::Client& client, const AccessPlan& plan, Notes& notes) {
  using Request = wire::AlterClientQuotasRequest;
  std::vector<Request::EntryData> entries;
  for (const auto& [entity, changes] : plan.quotas) {
    auto& entry = entries.emplace_back();
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
    for (const auto& [key, value] : changes) entry.ops.push_back({key, value.value_or(0), !value});
  }
  for (const auto some : chunks_of(entries)) {
    TRY(client.retry([&]() -> Status {
      TRY_ASSIGN(const auto response,
                 (client.call_any<Request, wire::AlterClientQuotasResponse>({{some.begin(), some.end()}})));
      for (const auto& result : response.entries) {
        const Status done = client::answered(result.error_code, "", result.error_message);
        if (done) continue;
        if (error_is_retriable(done.code())) return done;
        auth::QuotaEntity entity;
        for (const auto& part : result.entity) entity[part.entity_type] = part.entity_name;
        notes.push_back(
            Note{Note::Level::missing, "quota", quota_subject(entity), "it is refused"}.because(done.error()));
      }
      return {};
    }));
  }
  return {};
}

Result<Access> access_at(client::Client& client, const char* side, Notes& notes) {
  const auto take = [&](auto listed, auto& into, const char* kind, const char* what, const char* right) -> Status {
    if (listed) {
      into = std::move(*listed);
    } else if (auth::is_denial(listed.code())) {
      notes.push_back({Note::Level::missing, kind, "",
                       fmt::format("{} are not copied, because those {} cannot be read; allow {} on that cluster", what,
                                   side, right)});
    } else if (listed.code() == ErrorCode::unsupported_version) {
      notes.push_back({Note::Level::differs, kind, "",
                       fmt::format("{} are not copied, because the brokers {} cannot list them", what, side)});
    } else if (listed.code() != ErrorCode::security_disabled) {
      return listed.error();
    }
    return {};
  };
  Access out;
  TRY(take(manage::list_acls(client), out.acls, "acl", "ACLs", "Describe"));
  TRY(take(manage::list_quotas(client), out.quotas, "quota", "quotas", "DescribeConfigs"));
  return out;
}

}  // namespace

Result<Access> read_access(client::Client& client, Notes& notes) { return access_at(client, "of the source", notes); }

std::optional<std::string> obstacle_to(const auth::Acl& acl) {
  using auth::Effect, auth::Operation, auth::Pattern, auth::ResourceType;
  const bool known = acl.type >= ResourceType::topic && acl.type <= ResourceType::user &&
                     acl.pattern >= Pattern::literal && acl.pattern <= Pattern::prefixed &&
                     acl.operation >= Operation::all && acl.operation <= Operation::two_phase_commit &&
                     acl.effect >= Effect::deny && acl.effect <= Effect::allow;
  if (!known || acl.name.empty() || acl.principal.find(':') == std::string::npos ||
      (acl.type == ResourceType::cluster && acl.name != auth::kCluster &&
       std::ranges::count(auth::kOwnResources, acl.name) == 0))
    return "Weir has no such kind of ACL; replace it at the source";
  if (!acl.has_valid_host()) return "its host is not a valid range of addresses; correct it at the source";
  return std::nullopt;
}

AccessPlan plan_access(const Access& wanted, const Access& present, const AccessRules& rules, bool open_to_all,
                       Notes& notes) {
  AccessPlan plan{.copied = rules.copied};
  if (wanted.acls && present.acls) plan_acls(*wanted.acls, *present.acls, rules, open_to_all, plan, notes);
  if (wanted.quotas && present.quotas) plan_quotas(*wanted.quotas, *present.quotas, plan, notes);
  return plan;
}

Result<AccessPlan> plan_access(client::Client& client, const Access& wanted, const AccessRules& rules, Notes& notes) {
  Notes unread;
  TRY_ASSIGN(const Access present, access_at(client, "of the destination", unread));
  const bool has_acls = wanted.acls && !wanted.acls->empty(), has_quotas = wanted.quotas && !wanted.quotas->empty();
  for (const Note& note : unread)
    if (!rules.copied.empty() || (note.kind == "acl" ? has_acls : has_quotas)) notes.push_back(note);
  if (has_acls && !present.acls && unread.empty()) {
    notes.push_back(
        {Note::Level::differs, "acl", "",
         fmt::format("the source has {}, but this cluster has no authorizer, so everybody may do everything "
                     "here; see docs/acls.md",
                     manage::count_text(std::ssize(*wanted.acls), "ACL"))});
  }
  bool open_to_all = false;
  if (has_acls && present.acls && std::ranges::any_of(*wanted.acls, is_on_cluster) &&
      std::ranges::none_of(*present.acls, is_on_cluster)) {
    TRY_ASSIGN(auto settings, read_node_settings(client));
    open_to_all = settings["allow.everyone.if.no.acl.found"] == "true" &&
                  settings["super.users"].find(auth::kAnonymous) == std::string::npos;
  }
  return plan_access(wanted, present, rules, open_to_all, notes);
}

Status apply_access(client::Client& client, const Access& wanted, const AccessRules& rules, Notes& notes) {
  TRY_ASSIGN(AccessPlan plan, plan_access(client, wanted, rules, notes));
  return apply_plan(client, std::move(plan), rules, notes);
}

Status apply_plan(client::Client& client, AccessPlan plan, const AccessRules& rules, Notes& notes) {
  if (rules.save && plan.copied != rules.copied) TRY(rules.save(plan.copied));
  const size_t notes_before = notes.size();
  TRY(send_quotas(client, plan, notes));
  TRY(send_acls(client, plan));
  if (!rules.save || plan.forgotten.empty() || notes.size() > notes_before) return {};
  for (const int64_t hash : plan.forgotten) plan.copied.erase(hash);
  return rules.save(plan.copied);
}

}  // namespace weir::copy
