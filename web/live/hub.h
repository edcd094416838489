#pragma once
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include "web/live/channel.h"
#include "web/live/loop.h"
#include "web/live/requests.h"
#include "web/live/result_rows.h"
#include "web/live/views.h"
#include "web/options.h"

namespace weir::web {

/// One WebSocket. wake() tells it that there may be something to send; when its socket is free, it takes messages with
/// Hub::next_message. So a slow browser holds up one message, not a queue: what it missed is merged, or replaced by a
/// snapshot with "gap".
class LiveClient {
 public:
  virtual ~LiveClient() = default;
  virtual void wake() = 0;
};

/// When a kind of view was last polled.
struct PollState {
  int64_t done_ms = -1'000'000;  // when the last view arrived
  int64_t asked_ms = -1'000'000;
  bool in_flight = false;
  int64_t rest_ms = 0;  // between two polls for subscribers, because the view is large
};

/// A channel of the live protocol, filled from one kind of view.
struct LiveChannel {
  Channel items;
  const PollState* poll;
  size_t subscribers = 0;
};

/// The clients who see the same: all who may do everything, or one other user at one address.
struct Audience {
  std::string epoch;  // its sequence numbers mean nothing to another audience
  Sight sight;
  uint64_t version = 0;                                        // of the rights, when its content was made
  std::map<std::string, LiveChannel, std::less<>> channels{};  // by name, without series
  std::shared_ptr<const JobOutputs> outputs{};                 // whose rows a limited user gets; null: not known yet
  size_t clients = 0;
};

/// One kind of view, and the channels that show it. All who want it share one poll in flight.
template <class View>
struct Source : PollState {
  struct Feed {
    std::string channel;
    Items (*items)(const View&);
    int64_t interval_ms;  // between two polls while somebody watches
  };
  void (Backend::*poll)(ViewCallback<View>) = nullptr;
  std::vector<Feed> feeds = {};
  std::shared_ptr<const View> view = nullptr;
  std::vector<std::pair<uint64_t, ViewCallback<View>>> waiters = {};
  uint64_t first_after_write = UINT64_MAX;  // the poll in flight is too old for this waiter and later ones
};

/// Channels, subscriptions and polls. Lives on the web thread; polls the backend only while somebody wants the result.
class Hub : public std::enable_shared_from_this<Hub> {
 public:
  Hub(std::shared_ptr<Loop> loop, Backend& backend, const WebOptions& options, uint64_t first_seq, std::string epoch);

  /// For the backend: safe from any thread, and after the hub is gone.
  std::shared_ptr<SeriesSink> series_sink();

  void attach(LiveClient* client, const auth::Rights& rights = {});
  void detach(LiveClient* client);
  /// Errors: invalid_request (unknown channel), limit_reached.
  Status subscribe(LiveClient* client, const LiveRequest& request);
  void unsubscribe(LiveClient* client, int64_t id);
  /// The next message for this client, empty if it is up to date.
  std::string next_message(LiveClient* client);

  static constexpr int64_t kFreshMs = 100;
  /// A whole view for a plain GET: at most kFreshMs old. Error request_timed_out after five seconds.
  template <class View>
  void get(ViewCallback<View> done);
  /// A write has ended: a later get() waits for a view that is taken after now.
  void forget_views();
  const ResultRows& series();
  const std::string& epoch(LiveClient* client) const { return clients_.at(client).audience->epoch; }
  size_t clients() const { return clients_.size(); }

 private:
  struct Subscription {
    int64_t id;
    LiveChannel* channel;  // nullptr: "series"
    LiveChannel* watched;  // what is polled for it: its channel, or the jobs that decide which rows it gets
    SubscriptionFilter filter;
    uint64_t sent_seq = 0;
    uint64_t told_seq = 0;     // in the last message; behind sent_seq if the filter has left nothing since
    bool snapshot_due = true;  // the client has no content yet
    bool wait_fresh = false;   // the content is out of date: wait for the next poll
    bool gap = false;
    bool announce = false;  // resumed: confirm it, even if nothing has changed
  };
  struct Client {
    Audience* audience = nullptr;
    std::vector<Subscription> subscriptions;
    size_t turn = 0;  // the subscription to serve first next time
  };
  struct Inbox;

  template <class View>
  void add_source(void (Backend::*poll)(ViewCallback<View>));
  template <class View>
  void add_channel(const char* name, Items (*items)(const View&), int64_t interval_ms);
  template <class View>
  void ask(Source<View>& source);
  template <class View>
  void answered(Source<View>& source, const Result<std::shared_ptr<const View>>& view);
  template <class View>
  bool keep_fresh(Source<View>& source);
  template <class View>
  void show(const Source<View>& source, const View& whole, Audience& audience);
  void set_outputs(Audience& audience, std::shared_ptr<const JobOutputs> outputs);
  Audience& add_audience(std::string epoch, const auth::Rights& rights);
  /// If the rights have changed, discards the audience's content: its clients get new snapshots.
  void follow_rights(Audience& audience);
  void refreshed(const LiveChannel* channel, bool changed);
  bool is_stale(const LiveChannel& channel);
  /// Shows pages that the event loop is alive while the next view of a large cluster is not due.
  void beat();
  void ensure_tick();
  void tick();
  void drain_series();
  void flush_series();
  std::string message_for(Subscription& subscription, const Audience& audience);

  std::shared_ptr<Loop> loop_;
  Backend& backend_;
  WebOptions options_;
  std::string epoch_;
  uint64_t first_seq_;
  std::list<Audience> audiences_;  // the first is that of all who may do everything
  ResultRows series_;
  std::shared_ptr<Inbox> inbox_;
  std::map<LiveClient*, Client> clients_;
  std::tuple<Source<ClusterView>, Source<GroupsView>, Source<JobsView>, Source<DiagnosisView>> sources_;
  uint64_t next_waiter_ = 1, next_audience_ = 1;
  int64_t beat_ms_ = 0;
  bool ticking_ = false;
  bool series_flush_due_ = false;
  int64_t series_flushed_ms_ = -1'000'000;
};

}  // namespace weir::web
