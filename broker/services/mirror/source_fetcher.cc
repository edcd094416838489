#include "broker/services/mirror/source_fetcher.h"

#include <algorithm>

#include "base/util/check.h"

namespace weir::broker {
namespace {

constexpr int32_t kAllResponsesBytes = 16 << 20, kSourceResponseBytesMin = 256 << 10;
constexpr Duration kSourceWaitMax = 500ms, kProbeWait = 100ms, kSourceFetchTimeout = 30s;
constexpr int16_t kLastFetchByName = 12;
constexpr int64_t kListEnd = -1, kListStart = -2;

}  // namespace

SourceFetcher::SourceFetcher(CopyEnv& env, replication::Throttle& throttle, const CopySource& source, BrokerId node,
                             const io::Endpoint& at)
    : env_(env),
      throttle_(throttle),
      node_(node),
      timer_([this] { pump(); }),
      line_(
          env.runtime, source, at, [this] { pump(); },
          [this](CopyTrouble trouble, const std::string& detail) {
            for (auto& [tp, seat] : seats_)
              if (seat.copy->leader() == node_) seat.copy->fail(trouble, detail, line_.silence());
          }) {
  ++env_.fetchers;
}

void SourceFetcher::add(const std::shared_ptr<PartitionCopy>& copy, const Uuid& topic_id, LeaderEpoch epoch) {
  Seat& seat = seats_[copy->tp()];
  seat.copy = copy;
  seat.topic_id = topic_id;
  seat.asked_in_turn = 0;
  names_[topic_id] = copy->tp().topic;
  by_id_ &= !topic_id.is_zero();
  copy->place(node_, epoch, lifetime_.guard([this, &seat] {
    unsettled_.try_emplace(seat.copy->tp(), &seat);
    if (seat.copy->need() != Need::records) stirred_at_ = env_.runtime.now();
    pump_soon();
  }));
}

void SourceFetcher::tick() {
  for (auto& [tp, seat] : seats_)
    if (seat.copy->leader() == node_) seat.copy->tick(heard_at_);
  pump();  // the rate may have changed
}

void SourceFetcher::pump_soon() {
  if (std::exchange(pump_planned_, true)) return;
  env_.runtime.defer(lifetime_.guard([this] {
    pump_planned_ = false;
    pump();
  }));
}

std::vector<SourceFetcher::Seat*> SourceFetcher::unsettled_with(Need need) {
  std::vector<Seat*> found;
  for (const auto& [tp, seat] : unsettled_)
    if (seat->copy->leader() == node_ && seat->copy->need() == need) found.push_back(seat);
  return found;
}

SourceFetcher::Seat* SourceFetcher::awaiting(const TopicPartition& tp, Need need) {
  const auto found = seats_.find(tp);
  if (found == seats_.end()) return nullptr;
  const PartitionCopy& copy = *found->second.copy;
  return copy.turn() == found->second.asked_in_turn && copy.need() == need && copy.replica() ? &found->second : nullptr;
}

void SourceFetcher::pump() {
  if (!line_.free() || waits_for_room_ || seats_.empty()) return;
  const MonoTime now = env_.runtime.now();
  if (now < line_.throttled_until()) return env_.runtime.arm(timer_, line_.throttled_until());
  if (const auto seats = unsettled_with(Need::bounds); !seats.empty() && last_need_ != Need::bounds)
    return ask_bounds(seats);
  if (const Duration delay = throttle_.delay(now); delay > Duration{0}) return env_.runtime.arm_in(timer_, delay);
  if (env_.held_bytes > CopyEnv::kHeldBytesMax) {
    waits_for_room_ = true;
    return env_.waiting_for_room.push_back(lifetime_.guard([this] {
      waits_for_room_ = false;
      pump();
    }));
  }
  if (auto seats = unsettled_with(Need::probe); !seats.empty() && last_need_ != Need::probe)
    return fetch({.max_wait_ms = kProbeWait / 1ms}, std::move(seats), Need::probe);
  fetch_in_session();
}

void SourceFetcher::ask_bounds(const std::vector<Seat*>& seats) {
  last_need_ = Need::bounds;
  const auto request_for = [&](int64_t timestamp) {
    wire::ListOffsetsRequest request{.replica_id = -1, .timeout_ms = SourceLine::kQuickTimeout / 1ms};
    for (Seat* seat : seats) {
      const TopicPartition& tp = seat->copy->tp();
      if (request.topics.empty() || request.topics.back().name != tp.topic) request.topics.push_back({tp.topic});
      request.topics.back().partitions.push_back(
          {tp.partition, seat->copy->position().current_leader_epoch, timestamp});
      seat->asked_in_turn = seat->copy->turn();
    }
    return request;
  };
  using Listed = wire::ListOffsetsResponse;
  line_.ask<Listed>(
      request_for(kListStart), kSourceFetchTimeout, [this, next = request_for(kListEnd)](const Listed& starts) {
        line_.ask<Listed>(next, kSourceFetchTimeout, [this, starts](const Listed& ends) { take_bounds(starts, ends); });
      });
}

void SourceFetcher::take_bounds(const wire::ListOffsetsResponse& starts, const wire::ListOffsetsResponse& ends) {
  std::map<TopicPartition, Offset> start_of;
  for (const wire::ListOffsetsResponse* response : {&starts, &ends}) {
    for (const auto& topic : response->topics) {
      for (const auto& listed : topic.partitions) {
        const TopicPartition tp{topic.name, listed.partition_index};
        const Seat* seat = awaiting(tp, Need::bounds);
        if (seat == nullptr) continue;
        if (listed.error_code != 0)
          seat->copy->fail(listed.error_code);
        else if (response == &starts && listed.offset >= 0)
          start_of[tp] = listed.offset;
        else if (start_of.contains(tp) && start_of[tp] <= listed.offset)
          seat->copy->on_bounds(start_of[tp], listed.offset);
      }
    }
  }
  for (const Seat* seat : unsettled_with(Need::bounds))
    if (seat->asked_in_turn == seat->copy->turn())
      seat->copy->fail(CopyTrouble::unreachable, "the source names no offsets");
  pump_soon();
}

void SourceFetcher::fetch_in_session() {
  wire::FetchRequest request{.session_id = session_id_, .session_epoch = session_epoch_};
  const bool full = session_epoch_ == 0;
  std::vector<Seat*> named;
  bool hurried = false;
  std::erase_if(unsettled_, [&](const auto& entry) {
    const TopicPartition& tp = entry.first;
    Seat& seat = *entry.second;
    const bool here = seat.copy->leader() == node_, wanted = here && seat.copy->need() == Need::records;
    if (wanted && !full) named.push_back(&seat);
    if (!wanted && seat.in_session && !full)
      request.forgotten_topics_data.push_back({tp.topic, seat.topic_id, {tp.partition}});
    hurried |= wanted ? !seat.in_session : here && seat.copy->need() != Need::nothing;
    in_session_ += wanted - std::exchange(seat.in_session, wanted);
    if (!here) seats_.erase(tp);
    return wanted || !here;
  });
  if (in_session_ == 0) {
    session_epoch_ = 0;
    if (std::exchange(last_need_, Need::records) != Need::records) pump_soon();
    return;
  }
  if (full)
    for (auto& [tp, seat] : seats_)
      if (seat.in_session) named.push_back(&seat);
  // Nothing interrupts a long poll, so it is short while other partitions are about to need the line.
  const Duration calm = unsettled_.empty() ? kSourceWaitMax : env_.runtime.now() - stirred_at_;
  request.max_wait_ms = hurried ? 0 : static_cast<int32_t>(std::clamp<Duration>(calm, 2ms, kSourceWaitMax) / 1ms);
  fetch(std::move(request), std::move(named), Need::records);
}

void SourceFetcher::fetch(wire::FetchRequest request, std::vector<Seat*> seats, Need need) {
  last_need_ = need;
  const auto fetchers = static_cast<int32_t>(env_.fetchers);
  request.min_bytes = 1;
  request.max_bytes = std::min(
      std::clamp(kAllResponsesBytes / fetchers, kSourceResponseBytesMin, CopyEnv::kResponseBytesMax),
      std::max(1, throttle_.portion_bytes() / fetchers));
  request.max_bytes = line_.request_bytes(request.max_bytes);
  std::ranges::stable_sort(seats, {}, &Seat::served);
  for (Seat* seat : seats) {
    const std::string& topic = seat->copy->tp().topic;
    if (request.topics.empty() || request.topics.back().topic != topic)
      request.topics.push_back({topic, seat->topic_id});
    request.topics.back().partitions.push_back(seat->copy->position());
    seat->asked_in_turn = seat->copy->turn();
  }
  const auto answered = [this, need](const wire::FetchResponse& response) {
    // The source may have evicted the session. Any other error, or one without a session, would repeat.
    if (response.error_code != 0 && (need == Need::probe || session_epoch_ == 0))
      return line_.fail(static_cast<ErrorCode>(response.error_code));
    if (need == Need::records) take_session(response);
    if (response.error_code == 0) take_records(response, need);
    pump_soon();
  };
  line_.ask<wire::FetchResponse>(request, kSourceFetchTimeout, answered,
                                 by_id_ ? wire::FetchRequest::kMaxVersion : kLastFetchByName);
}

void SourceFetcher::take_session(const wire::FetchResponse& response) {
  if (response.error_code == 0) session_id_ = response.session_id;
  session_epoch_ = response.error_code != 0 || session_id_ == 0 ? 0 : session_epoch_ % INT32_MAX + 1;
  if (response.error_code == 0 && response.throttle_time_ms == 0) heard_at_ = line_.asked_at();
}

void SourceFetcher::take_records(const wire::FetchResponse& response, Need need) {
  size_t bytes = 0;
  for (const auto& topic : response.responses)
    for (const auto& data : topic.partitions) bytes += data.records ? chain_size(*data.records) : 0;
  throttle_.spend(bytes, env_.runtime.now());
  for (const auto& topic : response.responses) {
    const auto known = names_.find(topic.topic_id);
    const std::string& name = topic.topic.empty() && known != names_.end() ? known->second : topic.topic;
    for (const auto& data : topic.partitions) {
      Seat* seat = awaiting({name, data.partition_index}, need);
      if (seat == nullptr) continue;
      seat->copy->on_fetched(data, line_.asked_at(), bytes == 0 && response.throttle_time_ms == 0);
      if (seat->copy->turn() != seat->asked_in_turn) seat->served = ++served_;
    }
  }
}

void SourceFetcher::check_invariants() const {
  int32_t in_session = 0;
  for (const auto& [tp, seat] : seats_) {
    in_session += seat.in_session ? 1 : 0;
    const bool needs_more = seat.copy->leader() == node_ && seat.copy->need() != Need::records;
    CHECK(!needs_more || unsettled_.contains(tp), "no copy waits for a request that nobody will send", tp.topic);
  }
  CHECK(in_session == in_session_, "the session's partitions are counted", in_session, in_session_);
  for (const auto& [tp, seat] : unsettled_)
    CHECK(seats_.contains(tp) && &seats_.at(tp) == seat, "an unsettled copy has a seat", tp.topic);
}

}  // namespace weir::broker
