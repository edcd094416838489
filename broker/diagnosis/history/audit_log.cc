#include "broker/diagnosis/history/audit_log.h"

#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "base/metrics/exposition.h"
#include "base/text/diag.h"
#include "base/text/json_fields.h"
#include "base/text/printable.h"
#include "broker/diagnosis/history/action_summary.h"
#include "broker/diagnosis/history/event_log.h"
#include "broker/diagnosis/history/range_route.h"
#include "broker/security/authenticator.h"
#include "broker/security/refusal_report.h"
#include "broker/security/rights/node_authority.h"

namespace weir::broker {
namespace {

constexpr Offset kAuditRecordsKept = 10'000;
constexpr size_t kAuditedPathBytesMax = 400, kErrorCodeBytesMax = 64;

struct RefusalBody {
  struct Why {
    std::string code;
    void fields(JsonFields& v) const { v.field("code", code); }
  } error;
  void fields(JsonFields& v) const { v.field("error", error); }
};

std::optional<std::string> error_code_in(const service::Reply& reply) {
  if (reply.status < 400) return std::nullopt;
  const auto refusal = JsonFields::parse<RefusalBody>(reply.body);
  if (!refusal || refusal->error.code.empty()) return std::nullopt;
  return refusal->error.code.substr(0, kErrorCodeBytesMax);
}

std::optional<AuditedAction> parse_action(std::string_view json) {
  auto action = JsonFields::parse<AuditedAction>(json, JsonFields::Check::types);
  if (!action || action->id.empty() || !is_plausible_time(action->time_ms)) return std::nullopt;
  return std::move(*action);
}

}  // namespace

AuditLog::AuditLog(LocalNode& node, bool stored)
    : node_(node), chronicle_(node, kAuditTopic, Chronicle::window_for(node, kAuditRecordsKept), stored, *this) {
  node.services().audit = std::bind_front(&AuditLog::note, this);
}

void AuditLog::add_routes(service::RouteTable& routes) {
  routes.set_auditor(*this);
  routes.add(range_route("/v1/audit", node_.runtime, chronicle_, [this](const TimeRange& range, JsonWriter& out) {
    write_newest(out, "actions", between(range.from_ms, range.to_ms, range.limit + 1), range.limit);
  }));
}

void AuditLog::add_metrics(metrics::Exposition& out) {
  const NodeAuthority& authority = node_.services().authority;
  out.add(metrics::Metric::denials, static_cast<int64_t>(authority.denials()));
  out.add(metrics::Metric::failed_logins, static_cast<int64_t>(authority.failed_logins()));
  const Authenticator* logins = node_.services().authenticator;
  out.add(metrics::Metric::reauthentications, logins ? static_cast<int64_t>(logins->reauthentications()) : 0);
}

void AuditLog::stop(std::function<void()> done) {
  report_refusals(node_.services());
  end_minute();
  node_.runtime.disarm(minute_);
  node_.services().audit = nullptr;
  const auto end = [this, done = std::move(done)] {
    chronicle_.stop();
    done();
  };
  bool unwritten = false;
  chronicle_.each_pending([&](std::string_view) { unwritten = true; });
  unwritten ? chronicle_.sync([this, end](bool) { node_.runtime.defer(end); }) : end();
}

void AuditLog::audit(const service::Route& route, service::Request request, service::Respond respond, Proceed proceed) {
  if (!is_action(request)) return proceed(std::move(request), std::move(respond));
  const auto action = std::make_shared<AuditedAction>();
  action->node = node_.node_id();
  action->who = request.principal;
  action->address = request.address;
  action->method = request.method;
  action->path = request.path.substr(0, kAuditedPathBytesMax);
  action->input = input_summary(request);
  const bool unchecked = route.permission.resource.named == service::Resource::Named::each &&
                         !request.rights.unlimited();
  const auto begun = std::make_shared<bool>(true);
  const auto finish = [this, action, unchecked, begun, respond = std::move(respond)](service::Reply reply) {
    node_.runtime.post([this, action, unchecked, begun, respond, reply = std::move(reply)] {
      const bool refused = reply.status / 100 == 4;
      if (refused && !*begun) {
        ++left_out_[action->who];
        if (!minute_.armed()) node_.runtime.arm_in(minute_, std::chrono::minutes(1));
        return respond(reply);
      }
      if (unchecked && *begun && !refused && unproven_.held(action->who) > 0) unproven_.release(action->who);
      action->status = reply.status;
      action->error = error_code_in(reply);
      record(*action, [respond, reply] { respond(reply); });
    });
  };
  std::function<void()> run = [request = std::move(request), finish, proceed = std::move(proceed)]() mutable {
    proceed(std::move(request), finish);
  };
  node_.runtime.post([this, action, unchecked, begun, run = std::move(run)]() mutable {
    action->id = fmt::format("{:016x}", node_.runtime.random().next());
    action->time_ms = node_.runtime.wall_now();
    if (unchecked) {
      if (!minute_.armed()) node_.runtime.arm_in(minute_, std::chrono::minutes(1));
      *begun = unproven_.held(action->who) < kRefusedPerMinute;
      if (!*begun) return run();
      unproven_.take(action->who);
    }
    record(*action, std::move(run));
  });
}

void AuditLog::end_minute() {
  unproven_ = {};
  for (const auto& [user, count] : std::exchange(left_out_, {}))
    note({{user},
          "DENIED",
          fmt::format("{} more refused requests in the last minute", count),
          ErrorCode::permission_denied});
}

void AuditLog::note(const AuditNote& note) {
  const bool failed = note.outcome != ErrorCode::none;
  const AuditedAction action{.id = fmt::format("{:016x}", node_.runtime.random().next()),
                             .time_ms = node_.runtime.wall_now(),
                             .node = node_.node_id(),
                             .who = printable(note.who.principal),
                             .address = note.who.host,
                             .method = note.kind,
                             .path = printable(note.what),
                             .input = printable(note.input),
                             .status = !failed                                                 ? 200
                                       : note.outcome == ErrorCode::sasl_authentication_failed ? 401
                                       : note.outcome == ErrorCode::permission_denied          ? 403
                                                                                               : 400,
                             .error = failed ? std::optional(std::string(error_name(note.outcome))) : std::nullopt};
  chronicle_.note({action.id + " end", JsonWriter().value(action).take(), action.time_ms});
}

void AuditLog::record(const AuditedAction& action, std::function<void()> then) {
  const std::string json = JsonWriter().value(action).take();
  chronicle_.note({action.id + (action.status ? " end" : " begin"), json, action.time_ms});
  chronicle_.sync([json, then = std::move(then)](bool written) {
    if (!written) WEIR_WARN("{} cannot be written now; it gets this record later: {}", kAuditTopic, json);
    then();
  });
}

void AuditLog::take(Offset offset, std::string_view value) {
  if (auto action = parse_action(value)) records_.emplace_back(offset, std::move(*action));
  // Anybody can claim any name in a login, so failed ones share one place.
  Shares::trim(records_, kAuditRecordsKept, [](const auto& entry) -> std::string_view {
    return entry.second.status == 401 ? std::string_view() : entry.second.who;
  });
}

void AuditLog::forget(Offset first) {
  while (!records_.empty() && records_.front().first < first) records_.pop_front();
}

std::vector<AuditedAction> AuditLog::between(WallMillis from_ms, WallMillis to_ms, size_t limit) const {
  std::deque<AuditedAction> pending;
  chronicle_.each_pending([&](std::string_view value) {
    if (auto action = parse_action(value)) pending.push_back(std::move(*action));
  });
  std::vector<const AuditedAction*> found;
  std::unordered_map<std::string_view, size_t> places;
  const auto add = [&](const AuditedAction& action) {
    if (action.time_ms < from_ms || action.time_ms > to_ms) return;
    const auto [place, is_new] = places.try_emplace(action.id, found.size());
    if (is_new) found.push_back(&action);
    if (!found[place->second]->status) found[place->second] = &action;
  };
  for (const auto& [offset, action] : records_) add(action);
  for (const AuditedAction& action : pending) add(action);
  std::ranges::stable_sort(found, {}, &AuditedAction::time_ms);
  std::vector<AuditedAction> out;
  for (size_t i = found.size() - std::min(found.size(), limit); i < found.size(); ++i) out.push_back(*found[i]);
  return out;
}

}  // namespace weir::broker
