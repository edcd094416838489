#pragma once
#include <array>
#include <bitset>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/auth/rights.h"
#include "base/util/uuid.h"
#include "broker/diagnosis/refusals/churn.h"
#include "broker/diagnosis/refusals/recent_rate.h"
#include "broker/diagnosis/refusals/refusal.h"
#include "broker/diagnosis/refusals/run_times.h"

namespace weir::broker {

/// The same refusal, again and again, for one user and host. Client ids do not matter, since many are random.
struct RefusalRun {
  ClientRefusal latest;
  auth::Identity who;  // no host: anybody on the listener, or with the transactional id
  std::string client_id;
  int64_t id_changes = 0;
  bool groups_vary = false;
  int64_t count = 0;
  MonoTime last;
  MonoTime severe_until{INT64_MIN};  // a warning until then: its refusals may differ in severity
  RunTimes times;
  MonoTime began;  // while it lasts: when it began, or the run that it continues
  MonoTime lasted_at{INT64_MIN};

  /// A stray request of another client makes two changes.
  bool ids_vary() const { return id_changes > 2; }
};

/// All connections with one client id, user and host. Each of them holds a pointer to it.
struct KnownClient {
  static constexpr size_t kIdMax = 200, kTopicsMax = 64, kGroupsMax = 16, kErrorsMax = 16;
  struct Topic {
    std::string name;
    Uuid id;
    RecentRate in{}, out{};
    bool writes = false, reads = false;
    MonoTime last{};
    std::set<PartitionId> partitions{};  // see ClientTopicView
  };
  struct Refused {
    std::weak_ptr<RefusalRun> run;
    int64_t count = 0;
    MonoTime last{};
    bool awaits_success = false;  // one would end the run
    bool lasts(MonoTime now) const;
  };

  std::string id, library;
  auth::Identity who;
  bool logged_in = false;  // otherwise its user is only a claim
  MonoTime last;
  RecentRate requests, in, out;
  std::vector<Topic> topics;
  std::vector<std::string> groups;
  std::vector<Refused> errors;  // the latest is last
  bool awaits_success = false;  // one of its errors does

  /// Finds a topic by its name or, if that is empty, by its id.
  Topic* find_topic(std::string_view name, const Uuid& topic_id);
  /// Null if there is no room. A topic that was created again keeps its entry.
  Topic* add_topic(const std::string& name, const Uuid& topic_id);
  /// `topic` is null for one that is not listed.
  void add_bytes(Topic* topic, bool written, size_t bytes, MonoTime now);
  void add_group(std::string_view group);
  bool has_lasting_error(MonoTime now) const;
  /// Ends the runs of its refusals by this API that a success can end, and for which `succeeded` holds.
  void on_success(std::string_view api, const std::function<bool(const ClientRefusal&)>& succeeded, MonoTime now);

 private:
  std::bitset<2048> listed_;  // hashes of the names and ids in a full list, which spare other topics the search
  size_t found_at_ = 0;       // requests name their topics in the same order, so the search goes on from there
};

/// The clients of a node, and what it has refused them. Pure: time comes in as a parameter.
///
/// It keeps a client for each connection, and about kKeptMax further clients and as many runs. Beyond that, the users
/// who have most lose those that matter least. Without a login, a host counts as a user.
class ClientTable {
 public:
  static constexpr size_t kKeptMax = 1000;
  static constexpr Duration kKeptFor = 600s;
  using Clients = std::map<std::array<std::string, 3>, std::shared_ptr<KnownClient>>;
  using Runs = std::map<std::array<std::string, 7>, std::shared_ptr<RefusalRun>>;
  using Totals = std::map<std::pair<std::string, std::string>, int64_t>;  // by API and error

  std::shared_ptr<KnownClient> client(std::string_view id, const auth::Identity& who, MonoTime now);

  /// Without a client or a kind of problem, it only adds to the totals.
  void refused(KnownClient* client, ClientRefusal refusal, MonoTime now, int64_t count = 1);
  /// Follows a sign that belongs to no known client, such as that a listener serves nobody.
  void suspect(ClientRefusal sign, MonoTime now) { extend_run({}, "", std::move(sign), now, 1); }
  /// Ends the run of such refusals, if a success can. An empty identity ends a suspicion.
  void end_run(const auth::Identity& who, const ClientRefusal& refusal);
  void on_login(const auth::Identity& who, const std::string& listener);
  /// Leaders or in-sync replicas of these topics have changed or, without topics, the controller: what is retried gets
  /// a new chance.
  void on_cluster_change(const std::vector<std::string>& topics);
  /// Called every second.
  void tick(MonoTime now);

  const Clients& clients() const { return clients_; }
  const Runs& runs() const { return runs_; }
  const Totals& totals() const { return totals_; }

  /// The listeners at whose advertised address a client has arrived.
  std::set<std::string> reached_listeners;
  Churn churn;

 private:
  std::shared_ptr<RefusalRun> extend_run(const auth::Identity& who, const std::string& client_id, ClientRefusal refusal,
                                         MonoTime now, int64_t count);
  void recur(RefusalRun& run, MonoTime now);
  void trim_clients(MonoTime now);
  void trim_runs(MonoTime now);

  Clients clients_;
  Runs runs_;
  Totals totals_;
  size_t trim_clients_at_ = kKeptMax;
  MonoTime next_expiry_;
};

}  // namespace weir::broker
