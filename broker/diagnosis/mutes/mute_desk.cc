#include "broker/diagnosis/mutes/mute_desk.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/node_clock.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/name_hint.h"
#include "base/text/printable.h"
#include "broker/diagnosis/health/muting.h"
#include "broker/diagnosis/health/problem_list.h"
#include "broker/diagnosis/mutes/mute_record.h"

namespace weir::broker {
namespace {

/// The book remembers an ended mute for a day, and has room for 2 * kSubjectsMax accounts of a kind.
constexpr size_t kRecentMutesMax = 300, kMutedKindBytesMax = 100;

struct MuteOrder {
  std::string kind, subject;
  std::optional<int64_t> for_ms;
};

Error bad_mute(std::string why) { return {ErrorCode::invalid_request, "mutes", std::move(why)}; }

Result<MuteOrder> parse_mute_order(const std::string& body, bool has_time) {
  std::optional<std::string> kind, subject;
  std::optional<int64_t> for_ms;
  TRY(JsonFields::parse(body, JsonFields::Check::names, [&](JsonFields& in) {
    in.field("kind", kind).field("subject", subject);
    if (has_time) in.field("for_ms", for_ms);
  }));
  if (!kind || !subject) return bad_mute("`kind` and `subject` are required; `weir health` shows both");
  if (kind->size() > kMutedKindBytesMax || subject->size() > MuteDesk::kSubjectBytesMax)
    return bad_mute(fmt::format("a kind has at most {} bytes, and a subject at most {}", kMutedKindBytesMax,
                                MuteDesk::kSubjectBytesMax));
  if (for_ms && (*for_ms <= 0 || *for_ms > MuteDesk::kForMsMax))
    return bad_mute("a mute lasts from 1 ms to 365 days; leave the time out to mute until `weir health unmute`");
  return MuteOrder{*kind, *subject, for_ms};
}

Status check_kind_to_mute(const std::string& kind) {
  std::vector<std::string> kinds;
  for (const health::ProblemKind& known : health::problem_kinds()) kinds.emplace_back(known.name);
  if (std::ranges::count(kinds, kind) > 0) return {};
  const std::string hint = name_hint(kind, kinds);
  return bad_mute(fmt::format("there is no kind of problem `{}`{}", printable(kind),
                              hint.empty() ? "; `weir health` shows the command that mutes a problem" : hint));
}

std::optional<std::string> muting_user(const service::Request& request) {
  if (request.rights.of_node() || request.rights.who().principal == auth::kAnonymous) return std::nullopt;
  return request.rights.who().principal;
}

}  // namespace

void MuteDesk::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* path, decltype(&MuteDesk::take_mute) handler) {
    const auto permission = service::writes(auth::Operation::alter, service::cluster(), auth::Quota::time);
    routes.add(ledger_.loop_routes().route("POST", path, permission, std::bind_front(handler, this)));
  };
  add("/v1/health/mute", &MuteDesk::take_mute);
  add("/v1/health/unmute", &MuteDesk::take_unmute);
}

std::vector<service::MuteView> MuteDesk::in_force() {
  const bool is_sure = runtime_.clock().doubt_ms() == 0 && !runtime_.clock().has_just_jumped();
  std::vector<service::MuteView> out;
  std::vector<LossAccount> ends;
  for (const auto& [key, entry] : ledger_.book().entries) {
    if (!entry.account.holds_mute()) continue;
    const auto mute = mute_in(entry.account);
    if (!mute) continue;  // a later release may have written it
    if (!is_over(*mute, runtime_.wall_now()))
      out.push_back(*mute);
    else if (is_sure)
      ends.push_back(end_of_mute(entry.account));
  }
  for (const LossAccount& end : ends) ledger_.merge(end);
  return out;
}

Status MuteDesk::take_mute(const service::Request& request, const service::Respond& respond) {
  TRY_ASSIGN(const MuteOrder order, parse_mute_order(request.body, true));
  TRY(check_kind_to_mute(order.kind));
  diagnose_([this, order, user = muting_user(request), respond](const auto& diagnosis) {
    if (!diagnosis) return respond(service::error_reply(diagnosis.error()));
    service::MuteView mute = health::mute_for(**diagnosis, order.kind, order.subject);
    mute.user = user;
    const bool present = health::find_problem(**diagnosis, order.kind, order.subject) != nullptr;
    ledger_.when_current(respond, [=, this] { commit_mute(mute, order.for_ms, present, respond); });
  });
  return {};
}

Status MuteDesk::take_unmute(const service::Request& request, const service::Respond& respond) {
  TRY_ASSIGN(const MuteOrder order, parse_mute_order(request.body, false));
  ledger_.when_current(respond, [=, this] { commit_unmute(order.kind, order.subject, respond); });
  return {};
}

Status MuteDesk::check_room(const LossBook::Key& key) {
  const std::vector<service::MuteView> mutes = in_force();
  const auto is_replaced = [&](const service::MuteView& m) { return key_of_mute(m.kind, m.subject) == key; };
  if (mutes.size() >= kMutesMax && std::ranges::none_of(mutes, is_replaced))
    return Error(ErrorCode::policy_violation, "mutes",
                 fmt::format("there are {} mutes, which is the limit; `weir health unmute` ends one", kMutesMax));
  size_t recent = 0;
  for (const auto& [known, entry] : ledger_.book().entries)
    if (known.first == key.first && known != key)
      recent += entry.account.holds_mute() || entry.account.detail_ms >= runtime_.wall_now() - LossAccount::kFadeMs;
  if (recent < kRecentMutesMax) return {};
  return Error(ErrorCode::policy_violation, "mutes",
               fmt::format("at most {} different problems can be muted in a day; try again later", kRecentMutesMax));
}

void MuteDesk::commit_mute(service::MuteView mute, std::optional<int64_t> for_ms, bool present,
                           const service::Respond& respond) {
  if (const Status room = check_room(key_of_mute(mute.kind, mute.subject)); !room)
    return respond(service::error_reply(room.error()));
  mute.since_ms = runtime_.wall_now();
  if (for_ms) mute.until_ms = mute.since_ms + *for_ms;
  JsonWriter body;
  mute.fields(body.begin_object());
  body.field("present", present).end_object();
  ledger_.commit(account_of_mute(ledger_.book(), mute, mute.since_ms), body.take(), respond);
}

void MuteDesk::commit_unmute(const std::string& kind, const std::string& subject, const service::Respond& respond) {
  const LossAccount* account = ledger_.book().find(key_of_mute(kind, subject));
  if (const auto mute = account ? mute_in(*account) : std::nullopt)
    return ledger_.commit(end_of_mute(*account), JsonWriter().value(*mute).take(), respond);
  std::vector<std::string> names;
  for (const service::MuteView& other : in_force()) names.push_back(other.kind + " " + other.subject);
  const std::string name = kind + " " + subject, hint = name_hint(name, names);
  respond(service::error_reply(
      404, "not_found",
      printable(fmt::format("`{}` is not muted{}", name, hint.empty() ? "; `weir health` lists the mutes" : hint))));
}

}  // namespace weir::broker
