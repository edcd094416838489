#include "web/http/view_routes.h"

#include <charconv>
#include <optional>
#include <utility>

#include "base/text/url_text.h"
#include "base/views/sight.h"
#include "web/http/seen_metrics.h"
#include "web/live/views_json.h"

namespace weir::web {
namespace {

/// One request, on the web thread.
struct ViewCall {
  Hub& hub;
  Loop& loop;
  Request request;
  std::string name;  // what follows the route's path, decoded
  Respond respond;

  /// Calls `take` with what the caller may see of a fresh view, or responds with the error.
  template <class View>
  void with(std::function<void(const View&)> take) const {
    hub.get<View>([rights = request.rights, fail = respond,
                   take = std::move(take)](const Result<std::shared_ptr<const View>>& view) {
      if (!view) return fail(error_reply(view.error()));
      rights.unlimited() ? take(**view) : take(Sight(rights).of(**view));
    });
  }

  /// Responds with the list of all `kind`s, or with the one that is named. A hidden one is as missing as any other.
  template <class View>
  void items(Items (*items_of)(const View&), const std::string& kind, bool may_be_new = true) const {
    with<View>([items_of, kind, may_be_new, call = *this](const View& view) {
      const Items all = items_of(view);
      if (call.name.empty()) return call.respond(json_reply(items_document(all, kind + "s", kind + "/")));
      const auto found = all.find(kind + "/" + call.name);
      if (found != all.end()) return call.respond(json_reply(found->second));
      if (!may_be_new) return call.respond(error_reply(404, "not_found", "no such " + kind));
      // A command or a Kafka client may have made it since the view was taken.
      call.loop.after(std::chrono::milliseconds(Hub::kFreshMs + 1),
                      [items_of, kind, call] { call.items(items_of, kind, false); });
    });
  }

  /// Calls `take` with the filter for the result rows that the caller may read.
  void with_rows(std::function<void(SubscriptionFilter)> take) const {
    if (request.rights.unlimited()) return take({});
    with<JobsView>([rights = request.rights, take = std::move(take)](const JobsView& jobs) {
      Sight sight(rights);
      take({.outputs = readable_outputs(jobs, sight)});
    });
  }
};

void get_cluster(const ViewCall& call) {
  call.with<ClusterView>(
      [done = call.respond](const ClusterView& view) { done(json_reply(cluster_document(cluster_items(view)))); });
}

void get_partitions(const ViewCall& call) {
  call.with<ClusterView>([done = call.respond, topic = query_value(call.request.query, "topic")](const auto& view) {
    done(json_reply(items_document(replication_items(view), "partitions", topic.empty() ? "" : topic + "/")));
  });
}

void get_series(const ViewCall& call) {
  std::optional<int64_t> range_ms;
  if (const std::string text = query_value(call.request.query, "range_ms"); !text.empty()) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), range_ms.emplace());
    if (error != std::errc() || end != text.data() + text.size() || *range_ms < 0)
      return call.respond(error_reply(400, "invalid_request", "'range_ms' must be a number of milliseconds"));
  }
  call.with_rows([call, range_ms](SubscriptionFilter filter) {
    filter.job = query_value(call.request.query, "job");
    filter.range_ms = range_ms;
    call.respond(json_reply(call.hub.series().document(filter)));
  });
}

void get_dashboard(const ViewCall& call, const RouteTable& table, const std::shared_ptr<Loop>& loop) {
  const auto with_alerts = [call](const std::string& alerts) {
    call.with_rows([call, alerts](const SubscriptionFilter& filter) {
      call.respond(json_reply(call.hub.series().dashboard(alerts, filter)));
    });
  };
  if (!Sight(call.request.rights).sees_cluster(auth::kRules)) return with_alerts("[]");
  table.call({.method = "GET", .path = "/v1/alerts/latest", .rights = call.request.rights},
             [loop, with_alerts](const Reply& alerts) {
               loop->post([with_alerts, alerts] { with_alerts(alerts.status == 200 ? alerts.body : "[]"); });
             });
}

void get_metrics(const ViewCall& call, Backend& backend, const std::shared_ptr<Loop>& loop) {
  const auto send = [done = call.respond](std::string text) {
    done({200, std::move(text), "text/plain; version=0.0.4; charset=utf-8"});
  };
  if (call.request.rights.unlimited())
    return backend.metrics(
        [=](std::string page) { loop->post([send, text = std::move(page)]() mutable { send(std::move(text)); }); });
  call.with<DiagnosisView>([=, &backend](const DiagnosisView& diagnosis) {
    call.with<JobsView>([=, &backend](const JobsView& jobs) {
      backend.metrics([=](std::string page) {
        loop->post(
            [=, text = std::move(page)] { send(seen_metrics(text, Sight(call.request.rights), jobs, diagnosis)); });
      });
    });
  });
}

void get_live(const ViewCall& call) {
  Reply reply = error_reply(426, "invalid_request", "this is a WebSocket");
  reply.headers.emplace_back("Upgrade", "websocket");
  call.respond(std::move(reply));
}

}  // namespace

Reply no_such_resource() {
  return error_reply(404, "not_found", "no such resource; /v1/openapi.json describes the routes");
}

void add_view_routes(RouteTable& table, Hub& hub, Backend& backend, const std::shared_ptr<Loop>& loop) {
  using Serve = std::function<void(const ViewCall&)>;
  enum class Below : uint8_t { nothing, names };
  const auto add = [&](const std::string& path, Below below, Resource resource, const Serve& serve) {
    const auto handle = [&hub, loop, serve, below, start = path.size() + 1](Request request, Respond respond) {
      std::string name = path_decode(std::string_view(request.path).substr(std::min(start, request.path.size())));
      if (below == Below::nothing && !name.empty()) return respond(no_such_resource());
      loop->post([serve, call = ViewCall{hub, *loop, std::move(request), std::move(name), std::move(respond)}] {
        serve(call);
      });
    };
    table.add({"GET", path + "/*", reads(auth::Operation::describe, resource, auth::Quota::time), handle});
  };
  add("/v1/cluster", Below::nothing, kNoResource, get_cluster);
  add("/v1/nodes", Below::names, kNoResource, [](const ViewCall& call) { call.items(cluster_items, "node"); });
  add("/v1/topics", Below::names, kEachTopic, [](const ViewCall& call) { call.items(topic_items, "topic"); });
  add("/v1/groups", Below::names, kEachGroup, [](const ViewCall& call) { call.items(group_items, "group"); });
  add("/v1/jobs", Below::names, cluster(auth::kJobs), [](const ViewCall& call) { call.items(job_items, "job"); });
  add("/v1/partitions", Below::nothing, kEachTopic, get_partitions);
  add("/v1/series", Below::nothing, kEachTopic, get_series);
  add("/v1/dashboard", Below::nothing, kEachTopic,
      [&table, loop](const ViewCall& call) { get_dashboard(call, table, loop); });
  add("/metrics", Below::nothing, kNoResource,
      [&backend, loop](const ViewCall& call) { get_metrics(call, backend, loop); });
  add("/v1/live", Below::nothing, kNoResource, get_live);
}

}  // namespace weir::web
