#pragma once
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/io/leeway.h"
#include "base/wire/messages/broker_heartbeat.h"
#include "replication/metadata/image.h"
#include "replication/silence.h"

namespace weir::replication {

/// What the active controller knows about the brokers besides the log: when each was last heard from. Not replicated; a
/// new controller starts with a full session for every broker.
///
/// A broker that sends no heartbeat for the session timeout is lost. One that is silent for longer than usual
/// (SilenceLimit) is lost sooner: at half of that limit it is sent a direct request. If it has not answered by the
/// limit, it is set aside: it leaves the ISRs of partitions that others lead, so that writes to them continue, but
/// keeps its own leaderships. A third of the limit later it is lost. That takes less than a second on a quiet machine,
/// and up to the session timeout where nodes stalled recently. Replication traffic stands in for a late heartbeat.
/// The leeway is added to all these times, except that of the direct request.
class BrokerSessions {
 public:
  struct Session {
    MonoTime last_contact;               // heartbeat or registration
    MonoTime renewed_at;                 // the same, or traffic that stood in for a heartbeat
    MonoTime last_heard;                 // the same, or an answer to a direct request
    MonoTime asked_at{};                 // or suspected
    std::optional<MonoTime> aside_at;    // asked: when it is set aside unless heard from before
    bool aside = false;                  // set aside, and not heard from since
    MonoTime lost_at = MonoTime::max();  // asked, or suspected: when it is lost unless heard from before
    SilenceLimit silence;
    Offset metadata_offset = kNoOffset;  // last record it has replayed
    Offset shutdown_offset = kNoOffset;  // last record of its controlled shutdown; -1: it is not shutting down
    bool let_go = false;                 // it was told that it may stop
    bool heard = false;                  // it sent a heartbeat or registered since reset()
    std::vector<wire::BrokerHeartbeatRequest::InternalTopic> internal_topics{};  // of its last heartbeat
  };

  explicit BrokerSessions(Duration timeout, const io::Leeway& leeway = io::Leeway::none())
      : timeout_(timeout), leeway_(&leeway) {}

  void reset(const MetadataImage& image, MonoTime now);
  void contact(BrokerId id, Offset metadata_offset, MonoTime now);
  void registered(BrokerId id, MonoTime now);
  /// It answered a direct request.
  void answered(BrokerId id, MonoTime now);
  /// See QuorumNode::on_traffic().
  void on_traffic(BrokerId id, MonoTime now);
  void forget(BrokerId id) { sessions_.erase(id); }
  Session* find(BrokerId id);
  /// Whether a broker other than `self` is shutting down and waits for permission to stop.
  bool any_leaving(const MetadataImage& image, BrokerId self) const;
  /// Unfenced brokers that are lost.
  std::vector<BrokerId> expired(const MetadataImage& image, MonoTime now) const;
  /// Unfenced brokers that are due for a direct request. They count as asked from now on.
  std::vector<BrokerId> to_ask(const MetadataImage& image, MonoTime now);
  /// Unfenced brokers that are due to be set aside. They count as set aside from now on.
  std::vector<BrokerId> to_set_aside(const MetadataImage& image, MonoTime now);
  /// Brokers that have neither sent a heartbeat nor registered since reset().
  std::set<BrokerId> unheard() const;
  /// Brokers that are set aside: they may not join an ISR.
  std::set<BrokerId> aside() const;
  /// When the next broker is due to be asked, set aside or lost; max if there is none to watch.
  MonoTime next_look(const MetadataImage& image) const;
  /// `id` has already been silent for long, as the quorum noticed. Call this when asking it: without an answer it is
  /// set aside and lost much sooner than others, unless the limits are stretched.
  void suspect(BrokerId id, MonoTime now);
  /// When the session ends unless a heartbeat comes.
  MonoTime ends_at(const Session& s) const { return leeway_->deadline(s.renewed_at, timeout_); }
  /// The lowest metadata offset among the serving brokers other than `except`.
  Offset lowest_offset(const MetadataImage& image, BrokerId except) const;

 private:
  Session fresh(MonoTime now) const;
  static void heard(Session& s, MonoTime now);
  /// When an answer that is expected by `at` is overdue.
  MonoTime overdue_at(const Session& s, MonoTime at) const {
    return at == MonoTime::max() ? at : leeway_->deadline(s.asked_at, at - s.asked_at);
  }
  MonoTime lost_at(const Session& s) const { return std::min(ends_at(s), overdue_at(s, s.lost_at)); }

  Duration timeout_;
  const io::Leeway* leeway_;
  std::map<BrokerId, Session> sessions_;
};

}  // namespace weir::replication
