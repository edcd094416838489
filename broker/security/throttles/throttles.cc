#include "broker/security/throttles/throttles.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/clock.h"

namespace weir::broker {
namespace {

// The simulator's clock stands still while code runs.
constexpr Duration kSimulatedRequestTime = 100us;

service::Reply over_quota(auth::Quota quota, std::string_view user, Duration wait) {
  const int64_t seconds = std::max<int64_t>(std::chrono::ceil<std::chrono::seconds>(wait).count(), 1);
  service::Reply reply = service::error_reply(
      429, error_name(ErrorCode::throttling_quota_exceeded),
      fmt::format("the user {} has used up the quota {} on this node; try again in {} s", user, quota_key(quota),
                  seconds));
  reply.headers.emplace_back("Retry-After", std::to_string(seconds));
  return reply;
}

}  // namespace

/// Charges each piece of a body, and holds it back for the delay that it causes.
class Throttles::Stream : public service::BodyStream {
 public:
  Stream(Throttles& throttles, std::string user, std::shared_ptr<BodyStream> body)
      : throttles_(throttles), user_(std::move(user)), body_(std::move(body)) {}

  void next(std::function<void(std::string, State)> take) override {
    body_->next([&self = throttles_, user = user_, take = std::move(take), held = std::weak_ptr(held_)](
                    std::string bytes, State state) {
      const auto size = static_cast<double>(bytes.size());
      const Duration delay = self.charge(auth::Quota::fetch, {user, ""}, size, self.read_clock()).delay;
      const auto piece = held.lock();
      if (delay == Duration{0} || state != State::more || !piece) return take(std::move(bytes), state);
      self.note(auth::Quota::fetch, delay);
      *piece = [take, bytes = std::move(bytes)]() mutable { take(std::move(bytes), State::more); };
      self.runtime_.post([&self, held, delay] {
        self.later_.after(delay, [held] {
          if (const auto due = held.lock()) std::exchange(*due, nullptr)();
        });
      });
    });
  }

 private:
  Throttles& throttles_;
  std::string user_;
  // The piece that waits belongs to the stream, so that it goes when the client leaves.
  std::shared_ptr<std::function<void()>> held_ = std::make_shared<std::function<void()>>();
  std::shared_ptr<BodyStream> body_;
};

Throttles::Throttles(io::Runtime& runtime, const config::BrokerConfig& config, ClientTable& clients)
    : runtime_(runtime), simulated_(runtime.backend() == "sim"), connections_(runtime, config, clients) {
  for (const auth::Quota quota : kQuotas) budgets_.emplace_back(quota, quota_windows(config));
}

void Throttles::set_quotas(const std::shared_ptr<const auth::QuotaTable>& table) {
  if (std::exchange(table_, table) == table) return;
  connections_.set_quotas(*table);
  const std::lock_guard lock(mutex_);
  unsigned kinds = 0;
  for (const auth::Quota quota : kQuotas) {
    budgets_[index_of(quota)].set(*table);
    if (budgets_[index_of(quota)].any()) kinds |= bit_of(quota);
  }
  kinds_ = kinds;
}

Standing Throttles::charge(auth::Quota quota, QuotaClient client, double amount, MonoTime now) {
  if (!has(quota)) return {};
  const std::lock_guard lock(mutex_);
  return budgets_[index_of(quota)].charge(client, amount, now);
}

MonoTime Throttles::read_clock() const { return simulated_ ? runtime_.now() : mono_clock(); }

Standing Throttles::charge_time(QuotaClient client, MonoTime began) {
  const MonoTime now = read_clock();
  return charge(auth::Quota::time, client, 100 * in_seconds(simulated_ ? kSimulatedRequestTime : now - began), now);
}

void Throttles::note(auth::Quota quota, Duration delay) {
  const std::lock_guard lock(mutex_);
  Totals& totals = totals_[index_of(quota)];
  ++totals.requests;
  totals.delay += std::min(delay, Duration::max() - totals.delay);
}

Throttles::Totals Throttles::totals(auth::Quota quota) const {
  const std::lock_guard lock(mutex_);
  return totals_[index_of(quota)];
}

void Throttles::meter(auth::Quota quota, service::Request request, service::Respond respond,
                      service::Auditor::Proceed proceed) {
  const bool timed = has(auth::Quota::time);
  if (!timed && !has(quota)) return proceed(std::move(request), std::move(respond));
  const std::string user(request.rights.who().name());
  const MonoTime began = read_clock();
  for (const auth::Quota asked : {quota, auth::Quota::time}) {
    if (const Standing standing = charge(asked, {user, ""}, 0, began); standing.delay > Duration{0}) {
      note(asked, standing.wait);
      return respond(over_quota(asked, user, standing.wait));
    }
  }
  if (quota == auth::Quota::produce) charge(quota, {user, ""}, static_cast<double>(request.body.size()), began);
  if (quota == auth::Quota::fetch) respond = charging_response(user, std::move(respond));
  proceed(std::move(request), std::move(respond));
  if (timed) charge_time({user, ""}, began);
}

service::Respond Throttles::charging_response(std::string user, service::Respond respond) {
  return [this, user = std::move(user), respond = std::move(respond)](service::Reply reply) {
    charge(auth::Quota::fetch, {user, ""}, static_cast<double>(reply.body.size()), read_clock());
    if (reply.stream) reply.stream = std::make_shared<Stream>(*this, user, std::move(reply.stream));
    respond(std::move(reply));
  };
}

}  // namespace weir::broker
