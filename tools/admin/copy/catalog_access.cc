#include <fmt/format.h>

#include "base/auth/rights.h"
#include "base/text/ascii.h"
#include "base/wire/messages/alter_client_quotas.h"
#include "tools/admin/copy/access_plan.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/manage/acls.h"
#include "tools/admin/manage/quantities.h"
#include "tools/admin/manage/quotas.h"

namespace weir::copy {
namespace {

/// In this order, nobody is ever allowed what is refused both before and after, and no topic is left without an ACL.
Status send_acls(client::Client& client, const AccessPlan& plan) {
  using enum auth::Effect;
  const auto with_effect = [](std::set<auth::Acl> acls, auth::Effect effect) {
    std::erase_if(acls, [&](const auth::Acl& acl) { return acl.effect != effect; });
    return acls;
  };
  for (const auth::Effect effect : {deny, allow})
    if (const auto acls = with_effect(plan.add, effect); !acls.empty()) TRY(manage::create_acls(client, acls));
  for (const auth::Effect effect : {allow, deny})
    if (const auto acls = with_effect(plan.remove, effect); !acls.empty()) TRY(manage::delete_acls(client, acls));
  std::set<auth::Acl> absent = plan.missed;  // a node that lags must not pass for an administrator's removal
  absent.insert(plan.remove.begin(), plan.remove.end());
  return plan.add.empty() && absent.empty() ? Status() : manage::confirm_acls(client, plan.add, absent);
}

/// What is refused stays pending.
Status send_quotas(client::Client& client, AccessPlan& plan, Notes& notes) {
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
            Note{Note::Level::missing, "quota", quota_note_name(entity), "it is refused"}.because(done.error()));
        if (!plan.quotas.contains(entity)) continue;
        for (const auto& [key, value] : plan.quotas.at(entity)) {
          plan.after.copied.insert(access_hash(entity, key));
          plan.after.pending.insert(access_hash(entity, key));
        }
      }
      return {};
    }));
  }
  return {};
}

/// Kafka shows that allow.everyone.if.no.acl.found is set, but not its value.
Status read_defaults(client::Client& client, Access& access) {
  auto settings = read_node_settings(client);
  if (!settings) return auth::is_denial(settings.code()) ? Status() : settings.error();
  const auto open = settings->find("allow.everyone.if.no.acl.found");
  if (open == settings->end() || !open->second.empty())
    access.open_by_default = open != settings->end() && ascii_lower(open->second) == "true";
  access.trusts_anonymous = (*settings)["super.users"].find(auth::kAnonymous) != std::string::npos;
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
  auto acls = manage::list_acls(client);
  // A broker too old to list ACLs has nothing to protect if it serves a client without a login.
  out.acls_hidden = auth::is_denial(acls.code()) ||
                    (acls.code() == ErrorCode::unsupported_version && client.options().connection.has_identity());
  TRY(take(std::move(acls), out.acls, "acl", "ACLs", "Describe"));
  if (out.acls) TRY(read_defaults(client, out));
  TRY(take(manage::list_quotas(client), out.quotas, "quota", "quotas", "DescribeConfigs"));
  return out;
}

}  // namespace

Result<Access> read_access(client::Client& client, Notes& notes) { return access_at(client, "of the source", notes); }

Result<AccessPlan> plan_access(client::Client& client, const Access& source, const AccessRules& rules, Notes& notes) {
  Notes unread;
  TRY_ASSIGN(const Access present, access_at(client, "of the destination", unread));
  const bool has_acls = source.acls && !source.acls->empty(),
             has_quotas = rules.whole && source.quotas && !source.quotas->empty();
  for (const Note& note : unread)
    if (!rules.ledger.copied.empty() || (note.kind == "acl" ? has_acls : has_quotas)) notes.push_back(note);
  if (has_acls && !present.acls && unread.empty()) {
    notes.push_back(
        {Note::Level::differs, "acl", "",
         fmt::format("the source has {}, but this cluster has no authorizer, so everybody may do everything "
                     "here; see docs/operate/acls.md",
                     manage::count_text(std::ssize(*source.acls), "ACL"))});
  }
  return plan_access(source, present, rules, notes);
}

Status apply_plan(client::Client& client, AccessPlan plan, Notes& notes, const SaveLedger& save) {
  plan.check_invariants();
  if (save) TRY(save(plan.during));
  TRY(send_quotas(client, plan, notes));
  TRY(send_acls(client, plan));
  return save ? save(plan.after) : Status();
}

}  // namespace weir::copy
