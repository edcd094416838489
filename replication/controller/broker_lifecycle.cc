#include "replication/controller/broker_lifecycle.h"

#include <algorithm>

#include "base/text/diag.h"
#include "replication/metadata/image.h"
#include "replication/silence.h"

namespace weir::replication {

namespace {
constexpr Duration kRegisterAgain{100'000'000};
constexpr Duration kBeatWhileFenced{100'000'000};
constexpr Duration kBeatWhileLeaving{50'000'000};
}  // namespace

BrokerLifecycle::BrokerLifecycle(io::Runtime& runtime, Options options, Channel channel)
    : runtime_(runtime), options_(std::move(options)), channel_(std::move(channel)), timer_([this] { next(); }) {}

void BrokerLifecycle::start() {
  started_ = true;
  next();
}

void BrokerLifecycle::on_metadata(Offset offset) {
  bool was_behind = applied_ <= epoch_;
  applied_ = std::max(applied_, offset);
  // Our own registration has been replayed here: ask to be unfenced without waiting for the next heartbeat.
  if (started_ && fenced_ && epoch_ >= 0 && was_behind && applied_ > epoch_) next();
}

void BrokerLifecycle::set_can_write(bool can_write) {
  if (std::exchange(can_write_, can_write) != can_write && started_ && epoch_ >= 0) next();
}

void BrokerLifecycle::shut_down(std::function<void()> done) {
  if (!started_ || epoch_ < 0) return done();
  shut_down_ = std::move(done);
  next();
}

void BrokerLifecycle::next() {
  if (registering_ || gone_) return;
  epoch_ < 0 ? enlist() : beat();
}

void BrokerLifecycle::enlist() {
  registering_ = true;
  channel_.enlist(options_.registration, runtime_.leeway().stretch(options_.session_timeout),
                  lifetime_.guard([this](Result<wire::BrokerRegistrationResponse> r) {
                    registering_ = false;
                    if (!r || r->error_code != 0) {
                      if (r) refused(*r);
                      return runtime_.arm_in(timer_, kRegisterAgain);
                    }
                    epoch_ = r->broker_epoch;
                    refusal_ = ErrorCode::none;
                    fenced_ = true;
                    told_unfenced_ = false;
                    options_.registration.previous_broker_epoch = epoch_;
                    if (on_epoch_) on_epoch_(epoch_);
                    if (applied_ > epoch_)
                      next();
                    else
                      runtime_.arm_in(timer_, kBeatWhileFenced);
                  }));
}

void BrokerLifecycle::refused(const wire::BrokerRegistrationResponse& response) {
  const auto code = static_cast<ErrorCode>(response.error_code);
  const bool duplicate = code == ErrorCode::duplicate_broker_registration;
  if (duplicate && response.broker_epoch >= 0 && options_.on_duplicate) return options_.on_duplicate();
  if (std::exchange(refusal_, code) == code) return;
  if (duplicate)
    WEIR_WARN(
        "broker: another process holds the id of node {}; this one waits until that has ended. If it is meant to keep "
        "running, stop this one, and give it its own node.id and log directory",
        options_.registration.broker_id);
  else
    WEIR_WARN("broker: registration refused: {}", error_name(code));
}

void BrokerLifecycle::beat() {
  wire::BrokerHeartbeatRequest r;
  r.broker_id = options_.registration.broker_id;
  r.broker_epoch = epoch_;
  r.current_metadata_offset = applied_ - 1;
  r.want_shut_down = shut_down_ != nullptr;
  r.internal_topics = options_.internal_topics;
  if (options_.log_extents) r.log_extents = options_.log_extents();
  if (options_.deleted_ends) r.deleted_ends = options_.deleted_ends();
  if (!can_write_) r.offline_log_dirs = options_.registration.log_dirs;
  if (!can_write_ && r.offline_log_dirs.empty()) r.offline_log_dirs = {kLostDirectory};
  arm_beat();
  channel_.heartbeat(
      r, runtime_.leeway().stretch(options_.session_timeout) + kLinkQueueMax,
      lifetime_.guard([this, epoch = epoch_, leaving = r.want_shut_down](Result<wire::BrokerHeartbeatResponse> a) {
        if (a && epoch == epoch_ && !gone_) answered(*a, leaving);
      }));
}

void BrokerLifecycle::arm_beat() {
  runtime_.arm_in(timer_, shut_down_ ? kBeatWhileLeaving : fenced_ ? kBeatWhileFenced : options_.heartbeat_interval);
}

void BrokerLifecycle::answered(const wire::BrokerHeartbeatResponse& response, bool asked_to_leave) {
  if (response.error_code == static_cast<int16_t>(ErrorCode::stale_broker_epoch)) {
    WEIR_INFO("broker: epoch {} is stale, registering again", epoch_);
    epoch_ = -1;
    fenced_ = true;
    if (auto done = std::exchange(shut_down_, nullptr)) return gone_ = true, done();
    return enlist();
  }
  if (response.error_code != 0) return;
  if (std::exchange(fenced_, response.is_fenced) != response.is_fenced) {
    WEIR_INFO("broker: {} at epoch {}", fenced_ ? "fenced" : "unfenced", epoch_);
    if (fenced_) arm_beat();
  }
  if (!fenced_ && !std::exchange(told_unfenced_, true) && on_unfenced_) on_unfenced_();
  if (!asked_to_leave || !response.should_shut_down) return;
  gone_ = true;
  if (auto done = std::exchange(shut_down_, nullptr)) done();
}

}  // namespace weir::replication
