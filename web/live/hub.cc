#include "web/live/hub.h"

#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "base/io/bulk_work.h"
#include "base/util/check.h"

namespace weir::web {
namespace {
constexpr int64_t kStaleMs = 2000;  // one older than this is not shown to a new subscriber
constexpr int64_t kPollTimeoutMs = 5000;
constexpr int64_t kTickMs = 100;
constexpr size_t kInboxRowsMax = 200'000;
constexpr size_t kSharedDeltaBytes = 8 * 1024 * 1024, kOwnDeltaBytes = 512 * 1024;  // for each channel
constexpr std::string_view kSeriesChannel = "series";
// This keeps the polls of a large view at a few percent of a core.
constexpr int64_t kEntriesPerRestMs = 5, kRestMsMax = 4000;
constexpr int64_t kBeatMs = 700, kBeatsForMs = 15'000;  // after that, a page should say that its figures are old

int64_t entries_in(const ClusterView& view) { return std::ssize(view.partitions); }
int64_t entries_in(const GroupsView& view) {
  int64_t entries = std::ssize(view.groups);
  for (const auto& group : view.groups) entries += std::ssize(group.offsets);
  return entries;
}
}  // namespace

/// Passes result rows from the backend's threads to the web thread: a short lock, a bounded vector, one wake-up per
/// batch.
struct Hub::Inbox final : SeriesSink {
  using Message = std::variant<SeriesTable, std::vector<SeriesRow>, std::string>;

  Inbox(std::shared_ptr<Loop> loop_in) : loop(std::move(loop_in)) {}

  void table(SeriesTable table) override { push(std::move(table), 1); }
  void rows(std::vector<SeriesRow> rows) override {
    size_t count = rows.size();
    if (count > 0) push(std::move(rows), count);
  }
  void drop(std::string job) override { push(std::move(job), 1); }

  void push(Message message, size_t weight) {
    bool wake = false;
    {
      std::lock_guard lock(mutex);
      if (weight_sum + weight > kInboxRowsMax) drop_largest_job();
      weight_sum += weight;
      messages.push_back(std::move(message));
      wake = !std::exchange(woken, true);
    }
    if (wake)
      loop->post([hub = hub] {
        if (auto alive = hub.lock()) alive->drain_series();
      });
  }

  /// The web thread is far behind. Drops the queued rows of the job that has the most, but no tables or removed jobs.
  void drop_largest_job() {
    std::map<std::string, size_t> rows_of_job;
    for (const Message& message : messages)
      if (const auto* some = std::get_if<std::vector<SeriesRow>>(&message))
        rows_of_job[some->front().job] += some->size();
    const auto largest = std::ranges::max_element(rows_of_job, {}, [](const auto& job) { return job.second; });
    if (largest == rows_of_job.end()) return;
    std::erase_if(messages, [&](const Message& message) {
      const auto* some = std::get_if<std::vector<SeriesRow>>(&message);
      return some != nullptr && some->front().job == largest->first;
    });
    weight_sum -= largest->second;
    lost = true;
  }

  std::shared_ptr<Loop> loop;
  std::weak_ptr<Hub> hub;  // set once, before the backend gets the sink
  std::mutex mutex;
  std::vector<Message> messages;
  size_t weight_sum = 0;
  bool woken = false, lost = false;
};

Hub::Hub(std::shared_ptr<Loop> loop, Backend& backend, const WebOptions& options, uint64_t first_seq, std::string epoch)
    : loop_(std::move(loop)),
      backend_(backend),
      options_(options),
      epoch_(std::move(epoch)),
      first_seq_(first_seq),
      series_(first_seq, options.series_rows_max, options.series_bytes_max, options.resume_deltas_max),
      inbox_(std::make_shared<Inbox>(loop_)) {
  add_source(&Backend::poll_cluster);
  add_channel("cluster", cluster_items, 500);
  add_channel("replication", replication_items, 100);
  add_channel("topics", topic_items, 500);
  add_source(&Backend::poll_groups);
  add_channel("groups", group_items, 1000);
  add_source(&Backend::poll_jobs);
  add_channel("jobs", job_items, 500);
  add_source(&Backend::poll_health);
  add_channel("health", health_items, 500);
  add_audience(epoch_, auth::Rights());
}

template <class View>
void Hub::add_source(void (Backend::*poll)(ViewCallback<View>)) {
  std::get<Source<View>>(sources_).poll = poll;
}

template <class View>
void Hub::add_channel(const char* name, Items (*items)(const View&), int64_t interval_ms) {
  std::get<Source<View>>(sources_).feeds.push_back({name, items, interval_ms});
}

Audience& Hub::add_audience(std::string epoch, const auth::Rights& rights) {
  Audience& audience = audiences_.emplace_back(Audience{std::move(epoch), Sight(rights), rights.version()});
  const size_t delta_bytes = audience.sight.unlimited() ? kSharedDeltaBytes : kOwnDeltaBytes;
  const auto add_channels = [&](const auto& source) {
    for (const auto& feed : source.feeds) {
      Channel items(feed.channel, first_seq_, options_.resume_deltas_max, delta_bytes);
      audience.channels.try_emplace(feed.channel, LiveChannel{std::move(items), &source});
    }
  };
  std::apply([&](const auto&... source) { (add_channels(source), ...); }, sources_);
  return audience;
}

void Hub::follow_rights(Audience& audience) {
  const uint64_t version = audience.sight.rights().version();
  if (std::exchange(audience.version, version) == version) return;
  audience.sight = Sight(audience.sight.rights());
  audience.outputs = nullptr;
  for (auto& [name, channel] : audience.channels) channel.items.clear();
  for (auto& [socket, client] : clients_) {
    if (client.audience != &audience) continue;
    for (Subscription& s : client.subscriptions) s.snapshot_due = s.gap = true;
  }
}

std::shared_ptr<SeriesSink> Hub::series_sink() {
  inbox_->hub = weak_from_this();
  return inbox_;
}

void Hub::attach(LiveClient* client, const auth::Rights& rights) {
  Audience* audience = &audiences_.front();
  if (!rights.unlimited()) {
    const auto same = std::find_if(std::next(audiences_.begin()), audiences_.end(),
                                   [&](const Audience& a) { return a.sight.rights().who() == rights.who(); });
    audience = same != audiences_.end() ? &*same
                                        : &add_audience(epoch_ + "-" + std::to_string(next_audience_++), rights);
  }
  ++audience->clients;
  clients_[client].audience = audience;
}

void Hub::detach(LiveClient* client) {
  auto found = clients_.find(client);
  if (found == clients_.end()) return;
  for (const auto& s : found->second.subscriptions)
    if (s.watched) --s.watched->subscribers;
  --found->second.audience->clients;
  clients_.erase(found);
  audiences_.remove_if([](const Audience& a) { return a.clients == 0 && !a.sight.unlimited(); });
}

Status Hub::subscribe(LiveClient* client, const LiveRequest& request) {
  Audience& audience = *clients_.at(client).audience;
  follow_rights(audience);
  auto& channels = audience.channels;
  auto channel = channels.find(request.channel);
  if (channel == channels.end() && request.channel != kSeriesChannel) {
    std::string names;
    for (const auto& c : channels) names += c.first + ", ";
    return Error(ErrorCode::invalid_request, "web",
                 "no channel '" + request.channel + "': " + names.append(kSeriesChannel));
  }
  unsubscribe(client, request.id);
  auto& subscriptions = clients_.at(client).subscriptions;
  if (subscriptions.size() >= options_.subscriptions_max) {
    return Error(ErrorCode::limit_reached, "web",
                 "at most " + std::to_string(options_.subscriptions_max) + " subscriptions");
  }
  const bool limited = !audience.sight.unlimited();
  LiveChannel* own = channel == channels.end() ? nullptr : &channel->second;
  Subscription s{request.id, own, own || !limited ? own : &channels.at("jobs"), request.filter};
  bool same_life = request.epoch == audience.epoch || (request.epoch.empty() && !limited);
  if (request.from_seq && same_life) {
    // Which rows a limited user got up to that number is not known.
    bool known = s.channel ? s.channel->items.can_resume(*request.from_seq) && !s.channel->items.empty()
                           : !limited && series_.can_resume(*request.from_seq);
    if (known) {
      s.told_seq = s.sent_seq = *request.from_seq;
      s.snapshot_due = false;
      s.announce = true;
    } else {
      s.gap = true;
    }
  }
  s.wait_fresh = s.channel && s.snapshot_due && is_stale(*s.channel);
  if (s.watched) ++s.watched->subscribers;
  subscriptions.push_back(std::move(s));
  ensure_tick();
  client->wake();
  return {};
}

void Hub::unsubscribe(LiveClient* client, int64_t id) {
  auto& subscriptions = clients_.at(client).subscriptions;
  auto found = std::find_if(subscriptions.begin(), subscriptions.end(),
                            [&](const Subscription& s) { return s.id == id; });
  if (found == subscriptions.end()) return;
  if (found->watched) --found->watched->subscribers;
  subscriptions.erase(found);
}

std::string Hub::next_message(LiveClient* socket) {
  auto found = clients_.find(socket);
  if (found == clients_.end()) return {};
  auto& client = found->second;
  follow_rights(*client.audience);
  size_t count = client.subscriptions.size();
  for (size_t i = 0; i < count; ++i) {
    auto& subscription = client.subscriptions[(client.turn + i) % count];
    if (auto message = message_for(subscription, *client.audience); !message.empty()) {
      client.turn = (client.turn + i + 1) % count;
      return message;
    }
  }
  return {};
}

std::string Hub::message_for(Subscription& s, const Audience& audience) {
  auto produce = [&](const auto& channel, const auto& delta_since) -> std::string {
    if (!s.snapshot_due && !channel.can_resume(s.sent_seq)) s.snapshot_due = s.gap = true;
    uint64_t from = std::exchange(s.sent_seq, channel.seq());
    if (std::exchange(s.snapshot_due, false))
      return channel.snapshot(s.id, s.filter, audience.epoch, std::exchange(s.gap, false));
    bool announce = std::exchange(s.announce, false);
    if (from == channel.seq() && !announce) return {};
    auto delta = delta_since(from);
    if (!delta.empty() || !announce) return delta;
    return "{\"op\":\"delta\",\"id\":" + std::to_string(s.id) + ",\"prev\":" + std::to_string(from) +
           ",\"seq\":" + std::to_string(channel.seq()) + ",\"set\":{},\"changes\":[]}";
  };
  if (!s.channel) {
    if (!audience.sight.unlimited() && !audience.outputs) return {};
    s.filter.outputs = audience.outputs;
    std::string message = produce(series_,
                                  [&](uint64_t from) { return series_.delta(s.id, from, s.filter, s.told_seq); });
    if (!message.empty()) s.told_seq = s.sent_seq;
    return message;
  }
  const Channel& channel = s.channel->items;
  if (s.snapshot_due && (s.wait_fresh || channel.empty())) return {};
  return produce(channel, [&](uint64_t from) { return channel.delta(s.id, from, s.filter); });
}

template <class View>
void Hub::get(ViewCallback<View> done) {
  auto& source = std::get<Source<View>>(sources_);
  if (source.view && loop_->now_ms() - source.done_ms <= kFreshMs) return done(source.view);
  uint64_t waiter = next_waiter_++;
  source.waiters.emplace_back(waiter, std::move(done));
  loop_->after(std::chrono::milliseconds(kPollTimeoutMs), [weak = weak_from_this(), &source, waiter] {
    auto self = weak.lock();
    if (!self) return;
    auto found = std::find_if(source.waiters.begin(), source.waiters.end(),
                              [&](const auto& w) { return w.first == waiter; });
    if (found == source.waiters.end()) return;
    auto late = std::move(found->second);
    source.waiters.erase(found);
    late(Error(ErrorCode::request_timed_out, "web", "the node did not answer within five seconds"));
  });
  ask(source);
}

template void Hub::get(ViewCallback<ClusterView>);
template void Hub::get(ViewCallback<GroupsView>);
template void Hub::get(ViewCallback<JobsView>);
template void Hub::get(ViewCallback<DiagnosisView>);

void Hub::forget_views() {
  const auto forget = [this](auto& source) {
    source.view = nullptr;
    if (source.in_flight) source.first_after_write = std::min(source.first_after_write, next_waiter_);
  };
  std::apply([&](auto&... source) { (forget(source), ...); }, sources_);
}

const ResultRows& Hub::series() { return series_; }

template <class View>
void Hub::ask(Source<View>& source) {
  if (source.in_flight) return;
  source.in_flight = true;
  source.asked_ms = loop_->now_ms();
  (backend_.*source.poll)([loop = loop_, weak = weak_from_this()](Result<std::shared_ptr<const View>> view) {
    loop->post([weak, view = std::move(view)] {
      if (auto hub = weak.lock()) hub->answered(std::get<Source<View>>(hub->sources_), view);
    });
  });
}

template <class View>
void Hub::answered(Source<View>& source, const Result<std::shared_ptr<const View>>& view) {
  std::optional<io::BulkWork> bulk;
  if (source.rest_ms > kTickMs) bulk.emplace();
  source.in_flight = false;
  auto waiters = std::exchange(source.waiters, {});
  const uint64_t first_after_write = std::exchange(source.first_after_write, UINT64_MAX);
  if (view.ok() && *view) {
    if (first_after_write == UINT64_MAX) source.view = *view;
    source.done_ms = loop_->now_ms();
    if constexpr (requires { entries_in(**view); })
      source.rest_ms = std::min(entries_in(**view) / kEntriesPerRestMs, kRestMsMax);
    // The diagnosis is small, but its facts grow with the cluster.
    if constexpr (std::is_same_v<View, ClusterView>) std::get<Source<DiagnosisView>>(sources_).rest_ms = source.rest_ms;
    // A client that is woken may leave, but only in a later turn.
    for (Audience& audience : audiences_) show(source, **view, audience);
  }
  for (auto& [id, done] : waiters) {
    if (id >= first_after_write)
      source.waiters.emplace_back(id, std::move(done));
    else if (!view.ok())
      done(view.error());
    else if (!*view)
      done(Error(ErrorCode::unknown_server_error, "web", "the node had nothing to show"));
    else
      done(*view);
  }
  if (!source.waiters.empty()) ask(source);
}

template <class View>
void Hub::show(const Source<View>& source, const View& whole, Audience& audience) {
  follow_rights(audience);
  std::optional<View> reduced;
  for (const auto& feed : source.feeds) {
    LiveChannel& channel = audience.channels.at(feed.channel);
    if (channel.subscribers == 0) continue;
    if (!reduced && !audience.sight.unlimited()) reduced = audience.sight.of(whole);
    refreshed(&channel, channel.items.update(feed.items(reduced ? *reduced : whole)));
  }
  if constexpr (std::is_same_v<View, JobsView>) {
    if (reduced) set_outputs(audience, readable_outputs(*reduced, audience.sight));
  }
}

void Hub::set_outputs(Audience& audience, std::shared_ptr<const JobOutputs> outputs) {
  if (audience.outputs && *audience.outputs == *outputs) return;
  audience.outputs = std::move(outputs);
  for (auto& [socket, client] : clients_) {
    if (client.audience != &audience) continue;
    for (Subscription& s : client.subscriptions) s.snapshot_due |= s.channel == nullptr;
  }
  refreshed(nullptr, true);
}

void Hub::refreshed(const LiveChannel* channel, bool changed) {
  std::vector<LiveClient*> awake;
  for (auto& [socket, client] : clients_) {
    bool concerned = false;
    for (auto& s : client.subscriptions) {
      if (s.channel != channel) continue;
      concerned |= changed || s.wait_fresh || s.snapshot_due;
      s.wait_fresh = false;
    }
    if (concerned) awake.push_back(socket);
  }
  for (auto* socket : awake) socket->wake();
}

bool Hub::is_stale(const LiveChannel& channel) {
  if (channel.subscribers == 0) return true;  // without subscribers the channel is not updated
  return loop_->now_ms() - channel.poll->done_ms > kStaleMs + channel.poll->rest_ms;
}

/// Polls the source if that is due. Returns whether somebody watches one of its channels.
template <class View>
bool Hub::keep_fresh(Source<View>& source) {
  int64_t interval_ms = INT64_MAX;
  for (const Audience& audience : audiences_) {
    for (const auto& feed : source.feeds)
      if (const LiveChannel& channel = audience.channels.at(feed.channel); channel.subscribers > 0)
        interval_ms = std::min(interval_ms, channel.items.empty() ? kTickMs : feed.interval_ms);
  }
  if (interval_ms == INT64_MAX) return false;
  const auto waits = [&](const Subscription& s) {
    return s.snapshot_due && s.watched && s.watched->poll == &source && (s.wait_fresh || s.watched->items.empty());
  };
  if (std::ranges::none_of(clients_, [&](const auto& c) { return std::ranges::any_of(c.second.subscriptions, waits); }))
    interval_ms = std::max(interval_ms, source.rest_ms);
  // Five milliseconds of tolerance: otherwise a tick that comes slightly early would halve the rate.
  if (!source.in_flight && loop_->now_ms() - source.asked_ms >= interval_ms - 5) ask(source);
  return true;
}

void Hub::beat() {
  const PollState& cluster = std::get<Source<ClusterView>>(sources_);
  const int64_t now_ms = loop_->now_ms();
  if (cluster.rest_ms <= kTickMs || now_ms - std::max(cluster.done_ms, beat_ms_) < kBeatMs ||
      now_ms - cluster.done_ms > kBeatsForMs)
    return;
  beat_ms_ = now_ms;
  get<JobsView>([this](const auto& answer) {
    if (!answer) return;
    for (auto& [socket, client] : clients_) {
      for (Subscription& s : client.subscriptions) s.announce |= s.channel == &client.audience->channels.at("cluster");
      socket->wake();
    }
  });
}

void Hub::ensure_tick() {
  if (std::exchange(ticking_, true)) return;
  tick();
}

void Hub::tick() {
  for (Audience& audience : audiences_) follow_rights(audience);
  ticking_ = std::apply([this](auto&... source) { return (0 | ... | keep_fresh(source)) != 0; }, sources_);
  if (!ticking_) return;
  beat();
  loop_->after(std::chrono::milliseconds(kTickMs), [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->tick();
  });
}

void Hub::drain_series() {
  std::vector<Inbox::Message> messages;
  bool lost;
  {
    std::lock_guard lock(inbox_->mutex);
    messages.swap(inbox_->messages);
    inbox_->weight_sum = 0;
    inbox_->woken = false;
    lost = std::exchange(inbox_->lost, false);
  }
  if (lost) series_.mark_gap();
  for (auto& message : messages) {
    if (auto* table = std::get_if<SeriesTable>(&message))
      series_.table(std::move(*table));
    else if (auto* rows = std::get_if<std::vector<SeriesRow>>(&message))
      series_.rows(std::move(*rows));
    else
      series_.drop(std::get<std::string>(message));
  }
  if (std::exchange(series_flush_due_, true)) return;
  auto since = std::chrono::milliseconds(loop_->now_ms() - series_flushed_ms_);
  loop_->after(std::max(options_.gather, options_.rows_interval - since), [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->flush_series();
  });
}

void Hub::flush_series() {
  series_flush_due_ = false;
  series_flushed_ms_ = loop_->now_ms();
  if (series_.seal()) refreshed(nullptr, true);
}

}  // namespace weir::web
