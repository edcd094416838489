#include "web/http/routes.h"

#include <algorithm>

#include "base/service/registry_form.h"
#include "base/text/url_text.h"
#include "web/http/login_route.h"
#include "web/http/peers.h"
#include "web/http/view_routes.h"

namespace weir::web {
namespace {

constexpr const char* kOnlyThisMachine =
    "this node serves only its own machine, as its port for Kafka does. Set weir.http.token, and send that. To let "
    "everybody read, set weir.http.login=off";

Reply forbidden(std::string_view why) { return error_reply(403, "permission_denied", why); }

/// Plain text is the only type that both a route takes and a form can send. Old browsers name no Origin for a form.
bool may_be_form(const Route& route, const Request& request) {
  return request.content_type.starts_with("text/plain") && std::ranges::count(route.body_types, "text/plain") > 0;
}

HttpReply reply_of(const Asset& asset) {
  HttpReply reply;
  reply.asset = &asset;
  if (asset.path == "/index.html") reply.headers.emplace_back("Content-Security-Policy", kPagePolicy);
  return reply;
}

}  // namespace

Routes::Routes(Hub& hub, Backend& backend, Gate& gate, RouteTable table, AccessRules rules, std::shared_ptr<Loop> loop)
    : hub_(hub),
      backend_(backend),
      gate_(gate),
      table_(std::move(table)),
      rules_(std::move(rules)),
      loop_(std::move(loop)) {
  add_view_routes(table_, hub_, backend_, loop_);
}

void Routes::admit(std::string_view method, std::string_view target, const AccessRequest& access,
                   std::function<void(Admission)> done) {
  const std::string_view path = target.substr(0, target.find('?'));
  const bool gets = method == "GET" || method == "HEAD", is_login = path == kLoginPath;
  if (!must_log_in(access, rules_)) return done({.caller = gate_.without_login(access)});
  if (gets && (path == "/healthz" || path == "/readyz")) return done({});
  if (!rules_.needs_login && !rules_.token) return done({.refusal = forbidden(kOnlyThisMachine)});
  if (gets ? find_asset(path) != nullptr : is_login) return done({});
  // Otherwise a page of another site could try passwords.
  if (auto why = refuse_read(access, rules_); !why.empty()) return done({.refusal = forbidden(why)});
  gate_.identify(access, [this, is_login, from_page = access.from_page, done = std::move(done)](Result<Caller> caller) {
    if (caller) return done({.caller = std::move(*caller)});
    done(is_login ? Admission() : Admission{.refusal = login_refusal(gate_, caller.error(), from_page)});
  });
}

void Routes::handle(Request request, const AccessRequest& access, const std::optional<Caller>& caller, Done done) {
  if (!request.path.starts_with('/'))
    return done(error_reply(400, "invalid_request", "the request target must be a path"));
  if (const size_t mark = request.path.find('?'); mark != std::string::npos)
    request.query = request.path.substr(mark + 1);
  request.path = std::string(service::path_of_target(request.path));
  if (request.method == "HEAD") request.method = "GET";
  const bool gets = request.method == "GET";
  if (!gets && request.method != "POST" && request.method != "DELETE" && !service::is_registry_path(request.path)) {
    Reply reply = error_reply(405, "invalid_request", "only GET, HEAD, POST and DELETE are served");
    reply.headers.emplace_back("Allow", "GET, HEAD, POST, DELETE");
    return done(std::move(reply));
  }
  if (gets && stuck_ && (request.path == "/healthz" || request.path == "/readyz"))
    return done(text_reply(503, "an event loop is stuck; restart this node\n"));
  if (gets && request.path == "/healthz") return done(text_reply(200, "ok\n"));
  if (gets && request.path == "/readyz") return tell_readiness(request.query, std::move(done));
  if (request.path == kLoginPath) {
    if (auto why = refuse_live(access, rules_); !why.empty()) return done(forbidden(why));
    return serve_login(gate_, request, access, must_log_in(access, rules_), caller, std::move(done));
  }
  if (const Asset* asset = gets ? find_asset(request.path) : nullptr) {
    const std::string why = refuse_read(access, rules_);
    return done(why.empty() ? reply_of(*asset) : HttpReply(forbidden(why)));
  }
  CHECK(caller.has_value(), "a request without a login was admitted to a route that needs one");
  call(std::move(request), access, *caller, std::move(done));
}

Reply Routes::Refusal::reply(const std::string& before) const {
  Reply out = forbidden(before + why);
  if (asks_for_token) out.headers.emplace_back("WWW-Authenticate", "Bearer");
  return out;
}

std::optional<Routes::Refusal> Routes::refusal(bool writes, const AccessRequest& access, const Caller& caller) const {
  // A browser adds cookies and certificates by itself, also to the requests of other sites.
  const bool by_browser = caller.proof == Caller::Proof::session || caller.proof == Caller::Proof::certificate;
  const bool needs_token = writes && caller.proof == Caller::Proof::none;
  const std::string why = needs_token            ? refuse_write(access, rules_)
                          : writes || by_browser ? refuse_live(access, rules_)
                                                 : refuse_read(access, rules_);
  if (why.empty()) return std::nullopt;
  return Refusal{why, needs_token && rules_.token && refuse_live(access, rules_).empty()};
}

void Routes::call(Request request, const AccessRequest& access, const Caller& caller, Done done) {
  const bool gets = request.method == "GET";
  const Route* route = table_.find(request.method, request.path);
  const bool reads = route ? !route->permission.writes : gets;
  const bool of_registry = service::is_registry_path(request.path);
  const bool is_open = of_registry && is_like_open_client(access, rules_);
  // A program on another machine may use any name for the registry, as it may for Kafka's port.
  if (!is_open || access.peer_loopback || access.from_browser)
    if (const auto refused = refusal(!reads && !is_open, access, caller)) return done(refused->reply());
  if (of_registry && !route)
    return done(
        service::registry_refusal(404, "Weir's schema registry has no such operation; see docs/use/schemas.md"));
  if (gets && !route) {
    return done(request.path.starts_with("/v1/") ? no_such_resource()
                                                 : error_reply(404, "not_found", "there is nothing at this path"));
  }
  if (!reads && route && may_be_form(*route, request) && !is_deliberate(access))
    return done(forbidden("a form of another site could send text/plain; add the header 'X-Weir-Action: run'"));
  request.principal = caller.principal;
  request.rights = caller.rights;
  if (!reads && route != nullptr && !route->large_body) {
    done = [this, done = std::move(done)](HttpReply reply) {
      hub_.forget_views();
      done(std::move(reply));
    };
  }
  if (reads && is_deliberate(access)) done = allowing_action(request, refusal(true, access, caller), std::move(done));
  table_.call(std::move(request), on_web_thread(std::move(done)));
}

/// Only the handler of a read finds out that it is an action. The request is then repeated as one, unless a write would
/// be `refused`.
Routes::Done Routes::allowing_action(Request request, std::optional<Refusal> refused, Done done) {
  return [this, request = std::move(request), refused = std::move(refused), done = std::move(done)](HttpReply reply) {
    if (reply.action.empty()) return done(std::move(reply));
    if (refused) return done(refused->reply("the query uses " + reply.action + ", so it counts as a write: "));
    Request action = request;
    action.action = std::move(reply.action);
    table_.call(std::move(action), on_web_thread(done));
  };
}

/// A page that knows the cluster's id and this node's may read the response from another origin. It has no login here.
void Routes::tell_readiness(const std::string& query, Done done) {
  if (std::ranges::any_of(query_parameters(query), [](const auto& named) { return named.first == "rolling"; })) {
    return backend_.rolling_obstacle([respond = on_web_thread(std::move(done))](const std::string& why) {
      respond(why.empty() ? text_reply(200, "ready\n") : text_reply(503, why + "\n"));
    });
  }
  const auto readiness = [this] {
    return backend_.ready() ? text_reply(200, "ready\n") : text_reply(503, "starting\n");
  };
  if (query_value(query, "node").empty()) return done(readiness());
  table_.call({"GET", "/v1/peer", query}, on_web_thread([readiness, done = std::move(done)](const Reply& peer) {
                Reply reply = readiness();
                if (peer.status == 200) reply.headers = peer.headers;
                done(std::move(reply));
              }));
}

size_t Routes::body_bytes_max(std::string_view target, const WebOptions& options) const {
  const Route* route = target.starts_with('/') ? table_.find("POST", service::path_of_target(target)) : nullptr;
  if (!route || !route->large_body) return options.body_bytes_max;
  const bool is_for_agents = std::ranges::count(route->body_types, "application/x-protobuf") > 0;
  return is_for_agents ? options.pushed_bytes_max : options.large_bytes_max;
}

Routes::Wording Routes::wording_of(std::string_view method, std::string_view target) const {
  const std::string_view path = service::path_of_target(target);
  // The registry also words the paths that have no route.
  if (service::is_registry_path(path))
    return [](std::string_view, Reply& reply) { service::put_in_registry_form(reply); };
  const Route* route = path.starts_with('/') ? table_.find(method, path) : nullptr;
  return route ? route->word_error : nullptr;
}

service::HttpExchange Routes::classify(std::string_view method, std::string_view target,
                                       std::string_view content_type) const {
  using Purpose = service::HttpExchange::Purpose;
  const std::string_view path = service::path_of_target(target);
  const Route* route = path.starts_with('/') ? table_.find(method == "HEAD" ? "GET" : method, path) : nullptr;
  // Protobuf for an unknown path comes from an agent with a wrong URL, not from a person or a scanner.
  if (!route)
    return {.purpose = content_type.starts_with("application/x-protobuf") ? Purpose::writes : Purpose::no_route};
  const auth::Quota quota = route->permission.quota;
  const bool of_serializer = route->path == service::kSchemaByIdPath ||
                             (method == "POST" &&
                              (route->path == service::kRegisterPath || route->path == service::kLookUpPath));
  return {route->method + " " + route->path,
          of_serializer                   ? Purpose::schemas
          : quota == auth::Quota::produce ? Purpose::writes
          : quota == auth::Quota::fetch   ? Purpose::reads
                                          : Purpose::other,
          service::topic_of(*route, path).substr(0, 300)};
}

Respond Routes::on_web_thread(Done done) const {
  return [loop = loop_, done = std::move(done)](Reply reply) {
    loop->post([done, reply = std::move(reply)] { done(reply); });
  };
}

}  // namespace weir::web
