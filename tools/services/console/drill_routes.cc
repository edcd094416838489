#include <unistd.h>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/drill/drill.h"
#include "tools/drill/faults.h"
#include "tools/services/console/client_routes.h"
#include "tools/services/console/drill_process.h"

namespace weir::console {
namespace {

constexpr int64_t kDrillDurationMsMax = 3'600'000;

struct WantedDrill {
  std::string fault;
  std::optional<int32_t> node;
  std::optional<std::string> hold, duration;
  template <class V>
  void fields(V& v) const {
    v.field("fault", fault).field("node", node).field("hold", hold).field("duration", duration);
  }
};

/// The local cluster that weir.drills.dir names.
struct DrillSite {
  std::string dir;
  BrokerId node;

  /// Why this node starts and shows no drills; empty if it does.
  std::string refusal() const {
    if (dir.empty()) {
      return "drills are not allowed on this cluster; they stop its nodes, so they need a local cluster that was "
             "started with `weir cluster up --allow-drills`, which sets weir.drills.dir";
    }
    // A copied setting must not let this node break another cluster.
    if (cluster::LocalCluster(dir).pid(node) == ::getpid()) return "";
    return fmt::format(
        "this process is not node {} of the local cluster in {}, which weir.drills.dir names; start the cluster with "
        "`weir cluster up --allow-drills`",
        node, dir);
  }

  service::Reply overview() const {
    const std::string why = refusal();
    JsonWriter w;
    w.begin_object().field("allowed", why.empty()).field("refusal", why.empty() ? std::nullopt : std::optional(why));
    w.field("configured", !dir.empty());
    w.field("nodes", why.empty() ? cluster::LocalCluster(dir).nodes() : std::vector<int>());
    w.key("faults").begin_array();
    for (const drill::FaultKind& kind : drill::fault_kinds()) {
      if (!kind.takes_dir()) continue;
      w.begin_object().field("name", kind.name).field("what", kind.what).field("takes_node", kind.takes_victim());
      w.field("hold_ms", int64_t{kind.hold.count()}).end_object();
    }
    w.end_array().key("runs").begin_array();
    if (why.empty()) {
      for (const drill::Report& run : drill::RunStore(dir).all()) w.raw(run.json(false));
    }
    return service::json_reply(w.end_array().end_object().take());
  }

  Result<service::Reply> start(const service::Request& request) const {
    TRY_ASSIGN(const WantedDrill wanted, JsonFields::parse<WantedDrill>(request.body, JsonFields::Check::names));
    const drill::FaultKind* kind = drill::find_fault_kind(wanted.fault);
    if (kind == nullptr || !kind->takes_dir())
      return manage::usage("'fault' must be one of the faults that GET /v1/drills lists");
    TRY_ASSIGN(const int64_t duration_ms, manage::parse_duration_ms(wanted.duration.value_or("0")));
    if (duration_ms > kDrillDurationMsMax) return manage::usage("a fault can be repeated for at most 1h");
    // Only our own names and parsed numbers reach the command line, which checks their ranges.
    std::vector<std::string> words{"drill", "run", kind->name, "--detach", "--json", "--fresh-topic"};
    words.push_back("--dir=" + std::filesystem::absolute(dir).string());
    words.push_back(fmt::format("--duration={}ms", duration_ms));
    if (wanted.node) words.push_back(fmt::format("--node={}", *wanted.node));
    if (wanted.hold) {
      TRY_ASSIGN(const int64_t hold_ms, manage::parse_duration_ms(*wanted.hold));
      words.push_back(fmt::format("--hold={}ms", hold_ms));
    }
    TRY_ASSIGN(std::string first_report, run_apart(words));
    return service::json_reply(std::move(first_report), 202);
  }

  Result<service::Reply> show(const service::Request& request) const {
    const auto id = drill::parse_run_id(request.names[0]);
    if (!id) return manage::failed("there is no such drill; GET /v1/drills lists them", ErrorCode::not_found);
    const drill::RunStore store(dir);
    const bool stops = request.method == "POST";
    if (stops) TRY(store.ask_to_stop(*id));
    TRY_ASSIGN(const drill::Report report, store.load(*id));
    return service::json_reply(report.json(), stops ? 202 : 200);
  }
};

}  // namespace

void add_drill_routes(service::RouteTable& routes, ClientWork& work, const std::string& dir, BrokerId node) {
  using auth::Operation, auth::Quota, service::reads, service::writes;
  const DrillSite site{dir, node};
  const auto if_allowed = [&site](auto handle) {
    return [site, handle](client::Client&, const service::Request& request) -> Result<service::Reply> {
      const std::string why = site.refusal();
      if (!why.empty()) return service::error_reply(403, "drills_not_allowed", why);
      return (site.*handle)(request);
    };
  };
  routes.add(work.route("GET", "/v1/drills", reads(Operation::describe, service::cluster(auth::kDrills), Quota::none),
                        [site](client::Client&, const service::Request&) { return site.overview(); }));
  routes.add(work.route("POST", "/v1/drills", writes(Operation::alter, service::cluster(auth::kDrills), Quota::none),
                        if_allowed(&DrillSite::start)));
  routes.add(work.route("GET", "/v1/drills/ID",
                        reads(Operation::describe, service::cluster(auth::kDrills), Quota::none),
                        if_allowed(&DrillSite::show)));
  routes.add(work.route("POST", "/v1/drills/ID/stop",
                        writes(Operation::alter, service::cluster(auth::kDrills), Quota::none),
                        if_allowed(&DrillSite::show)));
}

}  // namespace weir::console
