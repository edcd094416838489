#include "web/http/login_route.h"

#include <utility>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/views/sight.h"

namespace weir::web {
namespace {

struct LoginForm {
  std::optional<std::string> user, password, token;
  void fields(JsonFields& v) const { v.field("user", user).field("password", password).field("token", token); }
};

service::Reply login_state(const Gate& gate, const std::optional<Caller>& caller) {
  const bool named = caller && !caller->rights.of_node();
  JsonWriter out;
  out.begin_object().field("required", !caller || caller->proof != Caller::Proof::none);
  out.field("passwords", gate.takes_passwords()).field("tokens", gate.takes_tokens());
  out.field("logged_in", caller && caller->proof != Caller::Proof::none);
  out.field("session", caller && caller->proof == Caller::Proof::session);
  out.field("user", named ? std::optional<std::string>(caller->rights.who().name()) : std::nullopt);
  out.field("limited", !caller || !caller->rights.unlimited());
  out.field("denied", caller ? service::Sight(caller->rights).denied() : std::vector<std::string>());
  return service::json_reply(out.end_object().take());
}

service::Reply with_cookie(service::Reply reply, std::string cookie) {
  reply.headers.emplace_back("Set-Cookie", std::move(cookie));
  return reply;
}

void log_in(Gate& gate, const service::Request& request, const AccessRequest& access, service::Respond respond) {
  if (!request.content_type.starts_with("application/json"))
    return respond(service::error_reply(415, "invalid_request", "the body must be application/json"));
  // The parser's own errors could quote a secret that was put in the wrong place.
  Result<LoginForm> form = JsonFields::parse<LoginForm>(request.body, JsonFields::Check::names);
  if (!form || (form->token ? form->user || form->password : !form->user || !form->password)) {
    return respond(service::error_reply(400, "invalid_request",
                                        R"(the body must be {"user":"…","password":"…"} or {"token":"…"})"));
  }
  // The check ends later, when the request's headers may be gone.
  Gate::Done open = [&gate, respond = std::move(respond), cookie = SessionCookie(access)](Result<Caller> caller) {
    if (!caller) return respond(login_refusal(gate, caller.error(), true));
    caller->proof = Caller::Proof::session;
    respond(with_cookie(login_state(gate, *caller), gate.open_session(*caller, cookie)));
  };
  const std::string address(access.address);
  if (form->token) return gate.check_token(std::move(*form->token), address, std::move(open));
  gate.check_password(std::move(*form->user), std::move(*form->password), address, std::move(open));
}

}  // namespace

void serve_login(Gate& gate, const service::Request& request, const AccessRequest& access, bool is_required,
                 const std::optional<Caller>& caller, service::Respond respond) {
  if (request.method == "GET") return respond(login_state(gate, caller));
  if (!is_required)
    return respond(service::error_reply(409, "invalid_request", "this node takes no logins (weir.http.login)"));
  if (request.method == "POST") return log_in(gate, request, access, std::move(respond));
  const SessionCookie cookie(access);
  gate.close_session(cookie,
                     [respond = std::move(respond),
                      reply = with_cookie(login_state(gate, std::nullopt), cookie.header("", 0))] { respond(reply); });
}

service::Reply login_refusal(const Gate& gate, const Error& error, bool from_page) {
  if (error.code != ErrorCode::sasl_authentication_failed) return service::error_reply(error);
  service::Reply reply = service::error_reply(401, "unauthenticated", error.detail);
  // For `Basic` a browser would open a dialog of its own over the page.
  const bool basic = gate.takes_passwords() && !from_page;
  reply.headers.emplace_back("WWW-Authenticate",
                             basic ? R"(Basic realm="Weir", charset="UTF-8")" : R"(Bearer realm="Weir")");
  return reply;
}

}  // namespace weir::web
