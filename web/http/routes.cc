#include "web/http/routes.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/text/url_text.h"
#include "web/http/peers.h"
#include "web/live/views_json.h"

namespace weir::web {
namespace {

template <class View, class Make>
ViewCallback<View> reply_with(std::function<void(HttpReply)> done, Make make) {
  return [done = std::move(done), make = std::move(make)](Result<std::shared_ptr<const View>> view) {
    done(view.ok() ? HttpReply(make(**view)) : HttpReply(error_reply(view.error())));
  };
}

/// Responds with the list of all `kind`s, or with the one that is named, or 404.
template <class View>
ViewCallback<View> reply_with_items(std::function<void(HttpReply)> done, Items (*items_of)(const View&),
                                    const std::string& kind, const std::string& name) {
  return reply_with<View>(std::move(done), [=](const View& view) {
    const Items items = items_of(view);
    if (name.empty()) return json_reply(items_document(items, kind + "s", kind + "/"));
    const auto found = items.find(kind + "/" + name);
    return found == items.end() ? error_reply(404, "not_found", "no such " + kind) : json_reply(found->second);
  });
}

std::optional<int64_t> to_int(std::string_view text) {
  int64_t number = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

/// "a/b/c" → first "a", rest "b/c".
std::pair<std::string_view, std::string_view> split(std::string_view path) {
  size_t slash = path.find('/');
  if (slash == std::string_view::npos) return {path, {}};
  return {path.substr(0, slash), path.substr(slash + 1)};
}

}  // namespace

void Routes::handle(Request request, const AccessRequest& access, Done done) {
  if (!request.path.starts_with('/'))
    return done(error_reply(400, "invalid_request", "the request target must be a path"));
  if (const size_t mark = request.path.find('?'); mark != std::string::npos) {
    request.query = request.path.substr(mark + 1);
    request.path.resize(mark);
  }
  if (request.method == "HEAD") request.method = "GET";
  const bool gets = request.method == "GET";
  if (!gets && request.method != "POST" && request.method != "DELETE") {
    Reply reply = error_reply(405, "invalid_request", "only GET, HEAD, POST and DELETE are served");
    reply.headers.emplace_back("Allow", "GET, HEAD, POST, DELETE");
    return done(std::move(reply));
  }
  if (gets && request.path == "/healthz") return done(text_reply(200, "ok\n"));
  if (gets && request.path == "/readyz")
    return done(backend_.ready() ? text_reply(200, "ready\n") : text_reply(503, "starting\n"));
  const Route* route = table_.find(request.method, request.path);
  const bool reads = route ? !route->permission.writes : gets;
  if (auto why = reads ? refuse_read(access, rules_) : refuse_write(access, rules_); !why.empty()) {
    Reply reply = error_reply(403, "permission_denied", why);
    if (!reads && rules_.token && refuse_live(access, rules_).empty())
      reply.headers.emplace_back("WWW-Authenticate", "Bearer");
    return done(std::move(reply));
  }
  if (gets && !route) return get(request.path, request.query, std::move(done));
  request.principal = rules_.token ? "HTTP, token" : "HTTP, loopback";
  if (!reads && route != nullptr && !route->large_body) {
    done = [this, done = std::move(done)](HttpReply reply) {
      hub_.forget_views();
      done(std::move(reply));
    };
  }
  table_.call(std::move(request), on_web_thread(std::move(done)));
}

bool Routes::takes_large_body(std::string_view target) const {
  const Route* route = target.starts_with('/') ? table_.find("POST", target.substr(0, target.find('?'))) : nullptr;
  return route && route->large_body;
}

Respond Routes::on_web_thread(Done done) const {
  return [loop = loop_, done = std::move(done)](Reply reply) {
    loop->post([done, reply = std::move(reply)] { done(reply); });
  };
}

void Routes::get(std::string_view path, std::string_view query, Done done) {
  if (path == "/metrics") {
    return backend_.metrics([respond = on_web_thread(std::move(done))](std::string text) {
      respond({200, std::move(text), "text/plain; version=0.0.4; charset=utf-8"});
    });
  }
  if (path == "/v1/live") {
    HttpReply reply = error_reply(426, "invalid_request", "this is a WebSocket");
    reply.headers.emplace_back("Upgrade", "websocket");
    return done(std::move(reply));
  }
  if (path.starts_with("/v1/")) return get_v1(path.substr(4), query, std::move(done));
  if (const Asset* asset = find_asset(path)) {
    HttpReply reply;
    reply.asset = asset;
    if (asset->path == "/index.html") reply.headers.emplace_back("Content-Security-Policy", kPagePolicy);
    return done(std::move(reply));
  }
  done(error_reply(404, "not_found", "there is nothing at this path"));
}

void Routes::get_v1(std::string_view path, std::string_view query, Done done) {
  auto [what, rest] = split(path);
  std::string name = path_decode(rest);
  if (what == "cluster" && rest.empty()) {
    return hub_.get<ClusterView>(reply_with<ClusterView>(
        std::move(done), [](const auto& view) { return json_reply(cluster_document(cluster_items(view))); }));
  }
  if (what == "nodes") return hub_.get<ClusterView>(reply_with_items(done, cluster_items, "node", name));
  if (what == "topics") return hub_.get<ClusterView>(reply_with_items(done, topic_items, "topic", name));
  if (what == "groups") return hub_.get<GroupsView>(reply_with_items(done, group_items, "group", name));
  if (what == "jobs") return hub_.get<JobsView>(reply_with_items(done, job_items, "job", name));
  if (what == "partitions" && rest.empty()) {
    return hub_.get<ClusterView>(
        reply_with<ClusterView>(std::move(done), [topic = query_value(query, "topic")](const auto& view) {
          return json_reply(items_document(replication_items(view), "partitions", topic.empty() ? "" : topic + "/"));
        }));
  }
  if (what == "dashboard" && rest.empty()) {
    return table_.call({"GET", "/v1/alerts/latest"}, on_web_thread([this, done](const Reply& alerts) {
                         done(json_reply(hub_.series().dashboard(alerts.status == 200 ? alerts.body : "[]")));
                       }));
  }
  if (what == "series" && rest.empty()) {
    auto text = query_value(query, "range_ms");
    auto range = to_int(text);
    if (!text.empty() && (!range || *range < 0))
      return done(error_reply(400, "invalid_request", "'range_ms' must be a number of milliseconds"));
    return done(json_reply(hub_.series().document({"", query_value(query, "job"), range})));
  }
  done(error_reply(404, "not_found", "no such resource; /v1/openapi.json describes the routes"));
}

}  // namespace weir::web
