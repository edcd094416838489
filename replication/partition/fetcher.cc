#include "replication/partition/fetcher.h"

#include <algorithm>

#include "base/util/bytes.h"
#include "base/util/check.h"
#include "base/util/diag.h"
#include "base/util/flatten.h"
#include "replication/call.h"

namespace weir::replication {
namespace {

constexpr size_t kInFlightMax = 4;
constexpr Duration kGrace = 1ms;
constexpr Duration kPauseMin = 20ms;
constexpr Duration kPauseMax = 500ms;
constexpr Duration kThrottledMax = 1s;  // then the throttle is looked at again: it may have been lifted
constexpr Duration kAnswerSlack = 1500ms;
constexpr Duration kShowLifeEvery = 300ms;
constexpr uint64_t kBusyDiskBytes = 256 << 10;  // in that time

}  // namespace

Fetcher::Fetcher(io::Runtime& runtime, Transport& transport, ReplicaEnv& env, FetcherOptions options)
    : runtime_(runtime), transport_(transport), env_(env), options_(std::move(options)), timer_([this] { woke(); }) {}

Fetcher::~Fetcher() { lifetime_.end(); }

void Fetcher::set_state(Followed& f, State state) {
  writing_ += (state == State::writing) - (f.state == State::writing);
  resting_ += (state == State::resting) - (f.state == State::resting);
  if (state != State::writing && f.unwritten.all > 0)
    credit_.written(std::exchange(f.unwritten, {}), runtime_.now() - f.received_at, limits());
  f.state = state;
}

void Fetcher::make_due(const Key& key, Followed& f) {
  // A partition whose records are still being written is fetched again once they are durable.
  const Replica::FetchPosition at = f.replica->fetch_position();
  if (!at.ready) {
    set_state(f, State::writing);
    return;
  }
  // A log that has shrunk says so at once, or the leader would take it into the ISR for records that it lacks.
  const Throttle* throttle = at.from < f.credited ? nullptr : f.replica->follower_throttle();
  if (const Duration delay = throttle ? throttle->delay(runtime_.now()) : Duration{0}; delay > Duration{0}) {
    rest(key, f, std::min(delay, kThrottledMax));
    if (!timer_.armed() || f.rest_until < timer_.due()) runtime_.arm(timer_, f.rest_until);
    return schedule();
  }
  set_state(f, State::due);
  if (!f.queued) {
    f.queued = true;
    due_.push_back(key);
  }
  schedule();
}

void Fetcher::add(Replica& replica) {
  const Key key{replica.topic_id(), replica.tp().partition};
  if (followed_.empty()) ++env_.fetch_budget.fetchers;
  Followed& f = followed_[key];
  f.replica = replica.shared_from_this();
  make_due(key, f);
}

void Fetcher::remove(Replica& replica) {
  auto it = followed_.find({replica.topic_id(), replica.tp().partition});
  if (it == followed_.end()) return;
  set_state(it->second, State::due);
  if (it->second.in_session) forgotten_.push_back(it->first);
  followed_.erase(it);  // due_ may still name it
  if (followed_.empty()) --env_.fetch_budget.fetchers;
  schedule();
}

void Fetcher::durable(Replica& replica) {
  const Key key{replica.topic_id(), replica.tp().partition};
  auto it = followed_.find(key);
  if (it == followed_.end()) return;
  Followed& f = it->second;
  // The leader waits for confirmation that deleted records are gone here, too.
  const bool deleted = f.state == State::asked && replica.fetch_position().log_start > f.said_log_start;
  if (f.state == State::writing || deleted) make_due(key, f);
}

/// The leader reads no further request of a connection on which much is unsent, so this fetch takes another one. It
/// needs no session, and names no partition.
void Fetcher::show_life() {
  wire::FetchRequest request;
  request.replica_state.replica_id = options_.self;
  request.replica_state.replica_epoch = env_.self_epoch;
  call<wire::FetchResponse>(transport_, options_.leader, Lane::echo, std::move(request), kReplicaFetchVersion, 10s,
                            [](Result<wire::FetchResponse>) {});
}

/// While all its partitions are being written, a follower has nothing to ask for. If its disk is merely busy, the
/// leader must not take that for silence.
void Fetcher::watch_writing() {
  if (writing_ == 0) return;
  const uint64_t before = std::exchange(disk_bytes_, options_.disk_bytes());
  if (in_flight_ == 0 && disk_bytes_ - before >= kBusyDiskBytes) show_life();
  runtime_.arm_in(writing_timer_, kShowLifeEvery);
}

FetchCredit::Limits Fetcher::limits() const {
  const int32_t request_bytes = transport_.request_bytes(options_.leader, Lane::fetch, options_.response_max_bytes);
  return {env_.fetch_budget.share(), static_cast<size_t>(request_bytes)};
}

/// One group commit makes many partitions durable: one fetch names them all at the end of the turn.
void Fetcher::schedule() {
  if (scheduled_) return;
  scheduled_ = true;
  runtime_.defer(lifetime_.guard([this] { pump(); }));
}

bool Fetcher::may_send() const {
  if (followed_.empty() || runtime_.now() < paused_until_) return false;
  if (session_id_ == 0) {
    // The first fetch names everything that is ready; there is no session to continue until its response arrives.
    return in_flight_ == 0 && followed_.size() > writing_ + resting_;
  }
  if (in_flight_ >= kInFlightMax) return false;
  if (!due_.empty() || !forgotten_.empty()) return true;
  const bool polls = in_flight_ == 0 ? writing_ == 0 || grace_over_ : credit_.is_unused(limits());
  return polls && followed_.size() > writing_ + resting_;
}

void Fetcher::pump() {
  scheduled_ = false;
  std::erase_if(due_, [this](const Key& key) {
    auto it = followed_.find(key);
    if (it == followed_.end()) return true;
    if (it->second.state == State::due) return false;
    it->second.queued = false;
    return true;
  });
  if (may_send()) send();
}

bool Fetcher::name(const Key& key, Followed& f, std::map<Uuid, size_t>& topics, wire::FetchRequest& request) {
  f.queued = false;
  const Replica::FetchPosition at = f.replica->fetch_position();
  if (!at.ready) {
    set_state(f, State::writing);
    return false;
  }
  auto [it, added] = topics.emplace(key.first, request.topics.size());
  if (added) {
    request.topics.emplace_back();
    request.topics.back().topic_id = key.first;
  }
  wire::FetchRequest::FetchPartition asked;
  asked.partition = key.second;
  asked.current_leader_epoch = f.replica->leader_epoch();
  asked.fetch_offset = at.from;
  asked.last_fetched_epoch = at.last_epoch;
  asked.log_start_offset = at.log_start;
  asked.partition_max_bytes = options_.partition_max_bytes;
  if (const Throttle* throttle = f.replica->follower_throttle())
    asked.partition_max_bytes = std::min(asked.partition_max_bytes, throttle->portion_bytes());
  request.topics[it->second].partitions.push_back(asked);
  f.asked_from = at.from;
  f.credited = std::max(f.credited, at.from);
  f.said_log_start = at.log_start;
  f.asked_in = requests_;
  f.in_session = true;
  set_state(f, State::asked);
  return true;
}

void Fetcher::send() {
  ++requests_;
  const FetchCredit::Bytes credit = credit_.available(limits());
  wire::FetchRequest request;
  request.replica_state.replica_id = options_.self;
  request.replica_state.replica_epoch = env_.self_epoch;
  request.min_bytes = 1;
  // Up to release 0.4.0, a leader forgets what has no room in a response. A smaller request would make that likelier.
  const int32_t max_bytes = leader_owes_ ? static_cast<int32_t>(credit.all) : options_.response_max_bytes;
  request.max_bytes = credit.all > 0 ? max_bytes : kFetchNoRecords;
  request.backlog_max_bytes = static_cast<int32_t>(credit.backlog);
  const bool full = session_id_ == 0;
  // The first fetch only creates the session, so it does not wait for records.
  request.max_wait_ms = full ? 0 : static_cast<int32_t>(options_.wait_max / 1ms);
  request.session_id = full ? stale_session_id_ : session_id_;
  request.session_epoch = full ? 0 : next_epoch_;
  std::map<Uuid, size_t> topics;
  size_t named = 0;
  if (full) {
    for (auto& [key, f] : followed_)
      if (f.state == State::due || f.state == State::asked) named += name(key, f, topics, request);
    if (named == 0) return;
  } else {
    for (const Key& key : due_) {
      auto it = followed_.find(key);
      if (it != followed_.end() && it->second.state == State::due) named += name(key, it->second, topics, request);
    }
    std::map<Uuid, size_t> forgotten;
    for (const Key& key : forgotten_) {
      auto it = followed_.find(key);
      if (it != followed_.end() && it->second.in_session) continue;  // it was added again meanwhile
      auto [at, added] = forgotten.emplace(key.first, request.forgotten_topics_data.size());
      if (added) {
        request.forgotten_topics_data.emplace_back();
        request.forgotten_topics_data.back().topic_id = key.first;
      }
      request.forgotten_topics_data[at->second].partitions.push_back(key.second);
    }
    next_epoch_ = next_epoch_ == INT32_MAX ? 1 : next_epoch_ + 1;
  }
  due_.clear();
  forgotten_.clear();
  ++in_flight_;
  credit_.asked(credit);
  call<wire::FetchResponse>(transport_, options_.leader, Lane::fetch, std::move(request), kReplicaFetchVersion,
                            options_.wait_max + kAnswerSlack,
                            lifetime_.guard([this, generation = generation_, number = requests_,
                                             credit](Result<wire::FetchResponse> response) {
                              credit_.answered(credit);
                              if (generation_ == generation) answered(number, std::move(response));
                            }));
}

void Fetcher::answered(uint64_t number, Result<wire::FetchResponse> response) {
  CHECK(in_flight_ > 0, "an answer to nothing");
  --in_flight_;
  const ErrorCode error = !response ? response.code() : static_cast<ErrorCode>(response->error_code);
  if (error != ErrorCode::none) {
    const bool session_lost = error == ErrorCode::fetch_session_id_not_found ||
                              error == ErrorCode::invalid_fetch_session_epoch;
    WEIR_DEBUG("fetching from node {}: {}", options_.leader, error_name(error));
    backing_ = session_lost && backing_ == Duration{0} ? Duration{1} : std::clamp(backing_ * 2, kPauseMin, kPauseMax);
    return reset_session(session_lost && backing_ == Duration{1} ? Duration{0} : backing_);
  }
  backing_ = Duration{0};
  if (session_id_ == 0) {
    stale_session_id_ = 0;
    leader_owes_ = response->owes_the_rest;
    session_id_ = response->session_id;
    next_epoch_ = 1;
  }
  bool got_records = false;
  for (const auto& topic : response->responses) {
    for (const auto& data : topic.partitions) {
      const Key key{topic.topic_id, data.partition_index};
      auto it = followed_.find(key);
      if (it == followed_.end()) continue;
      take(it->second, key, number, data);
      got_records |= it->second.state == State::writing;
    }
  }
  if (session_id_ == 0 && !got_records) {
    // The leader granted no session, so every fetch is a full one: pause between them.
    paused_until_ = runtime_.now() + 5ms;
  }
  if (got_records && !writing_timer_.armed()) {
    disk_bytes_ = options_.disk_bytes();
    runtime_.arm_in(writing_timer_, kShowLifeEvery);
  }
  grace_over_ = !got_records;
  if (got_records) grace_until_ = runtime_.now() + kGrace;
  woke();
}

void Fetcher::take(Followed& f, const Key& key, uint64_t number, const wire::FetchResponse::PartitionData& data) {
  const bool quiet = data.error_code == 0 && data.diverging_epoch.epoch < 0 &&
                     (!data.records || chain_size(*data.records) == 0);
  if (f.asked_in > number) return;
  if (f.state != State::asked) {
    if (quiet && f.state == State::writing) f.replica->leader_committed(data.high_watermark);
    return;  // it will be fetched again soon: this response is outdated
  }
  LeaderSaid said;
  said.error = static_cast<ErrorCode>(data.error_code);
  said.asked_from = f.asked_from;
  said.high_watermark = data.high_watermark;
  said.log_start = data.log_start_offset;
  said.producers = data.producers;
  said.replicated_offset = data.replicated_offset;
  said.purged_offset = data.purged_offset;
  if (data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0)
    said.diverging = log::EpochEnd{data.diverging_epoch.epoch, data.diverging_epoch.end_offset};
  if (said.error == ErrorCode::none && !said.diverging) f.credited = f.asked_from;
  said.has_records = data.records && chain_size(*data.records) > 0;
  Buffer records = said.has_records ? flatten(*data.records) : Buffer();
  if (records.size() >= sizeof(int64_t)) said.first_offset = load_be<int64_t>(records.data());
  if (Throttle* throttle = f.replica->follower_throttle()) throttle->spend(records.size(), runtime_.now());
  const FetchCredit::Bytes received{records.size(), said.asked_from < said.high_watermark ? records.size() : 0};
  const auto pause = f.replica->leader_said(said, std::move(records));
  if (pause) return rest(key, f, *pause);
  if (!quiet) make_due(key, f);
  if (f.state != State::writing) return;
  f.unwritten = received;
  f.received_at = runtime_.now();
  credit_.received(received);
}

void Fetcher::rest(const Key& key, Followed& f, Duration duration) {
  set_state(f, State::resting);
  f.rest_until = runtime_.now() + duration;
  rests_.emplace(f.rest_until, key);
  if (f.in_session) {
    f.in_session = false;
    forgotten_.push_back(key);
  }
}

/// Ends the grace period, rests and pauses that are over, and arms the timer for the next end.
void Fetcher::woke() {
  const MonoTime now = runtime_.now();
  MonoTime next = MonoTime::max();
  if (!grace_over_ && now >= grace_until_) grace_over_ = true;
  if (!grace_over_) next = std::min(next, grace_until_);
  if (paused_until_ > now) next = std::min(next, paused_until_);
  while (!rests_.empty() && rests_.begin()->first <= now) {
    const auto it = followed_.find(rests_.extract(rests_.begin()).value().second);
    if (it != followed_.end() && it->second.state == State::resting && it->second.rest_until <= now)
      make_due(it->first, it->second);
  }
  if (!rests_.empty()) next = std::min(next, rests_.begin()->first);
  if (next != MonoTime::max()) runtime_.arm(timer_, next);
  schedule();
}

void Fetcher::reset_session(Duration pause) {
  ++generation_;
  in_flight_ = 0;
  if (session_id_ != 0) stale_session_id_ = session_id_;
  session_id_ = 0;
  next_epoch_ = 0;
  forgotten_.clear();
  for (auto& [key, f] : followed_) {
    f.in_session = false;
    if (f.state == State::asked) set_state(f, State::due);
  }
  if (pause > Duration{0}) paused_until_ = runtime_.now() + pause;
  woke();
}

}  // namespace weir::replication
