// A load balancer may send a browser's requests to any node. That node asks the one which keeps the session.
#include <cstdint>
#include <utility>

#include "base/auth/scram.h"
#include "base/text/base64.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "web/http/gate.h"

namespace weir::web {
namespace {

constexpr const char* kSessionPath = "/session";  // not served over HTTP
constexpr size_t kSessionQuestionsMax = 1024;
constexpr int64_t kSessionRecheckMs = 1000;

struct SessionQuestion {
  std::string digest, token_proof;
  bool ends = false;
  void fields(JsonFields& v) const { v.field("digest", digest).field("token_proof", token_proof).field("ends", ends); }
};

struct SessionHolder {
  bool found = false;
  std::optional<std::string> user;  // none: by weir.http.token
  void fields(JsonFields& v) const { v.field("found", found).field("user", user); }
};

/// A session that began with weir.http.token counts only on nodes that have the same token.
std::string token_proof(const WebOptions& options, const std::string& digest) {
  return options.token ? base64_of(auth::scram_hmac(auth::Scram::sha256, *options.token, digest)) : "";
}

}  // namespace

service::Route Gate::share_sessions(BrokerId node, CallNode call) {
  loop_->post([weak = weak_from_this(), node, call = std::move(call)] {
    if (const auto gate = weak.lock()) {
      gate->node_ = node;
      gate->call_node_ = call;
    }
  });
  const auto handle = [loop = loop_, weak = weak_from_this()](const service::Request& request,
                                                              const service::Respond& respond) {
    loop->post([weak, request, respond] {
      if (const auto gate = weak.lock()) respond(gate->tell_about(request));
    });
  };
  return {.method = "POST",
          .path = kSessionPath,
          .permission = service::reads(auth::Operation::cluster_action, service::cluster(), auth::Quota::none),
          .handle = handle,
          .for_commands = true};
}

bool Gate::is_remote(const SessionId& id) const { return call_node_ && id.node >= 0 && id.node != node_; }

service::Reply Gate::tell_about(const service::Request& request) {
  const auto asked = JsonFields::parse<SessionQuestion>(request.body);
  if (!asked) return service::error_reply(asked.error());
  if (asked->ends) sessions_.remove(asked->digest);
  const KnownLogins::Entry* known = own_session(asked->digest);
  const bool found = known != nullptr &&
                     (known->login || auth::same_secret(asked->token_proof, token_proof(options_, asked->digest)));
  JsonWriter out;
  out.begin_object().field("found", found);
  if (found && known->login) out.field("user", known->login->who.principal);
  return service::json_reply(out.end_object().take());
}

void Gate::ask_about(const SessionId& id, bool ends, const std::string& address, Done done) {
  if (!questions_.has_room(address, kSessionQuestionsMax))
    return done(Error(ErrorCode::limit_reached, "login", "too many sessions are being checked; try again in a moment"));
  questions_.take(address);
  const auto take = [weak = weak_from_this(), id, address,
                     done = std::move(done)](const Result<service::Reply>& reply) {
    const std::shared_ptr<Gate> gate = weak.lock();
    if (!gate) return;
    gate->questions_.release(address);
    const auto holder = JsonFields::parse<SessionHolder>(reply ? reply->body : "");
    if (!holder || !holder->found || (holder->user && !gate->takes_passwords() && !gate->takes_web_tokens()))
      return done(ErrorCode::not_found);
    std::optional<auth::Login> login;
    if (holder->user) login = auth::Login{{*holder->user, address}};
    Caller caller = gate->caller_of(Caller::Proof::session, std::move(login), address);
    caller.login.reset();
    caller.remote = std::make_shared<RemoteSession>(RemoteSession{id, gate->loop_->now_ms() + kSessionRecheckMs});
    done(std::move(caller));
  };
  JsonWriter body;
  body.begin_object().field("digest", id.digest).field("token_proof", token_proof(options_, id.digest));
  body.field("ends", ends).end_object();
  call_node_(id.node, {.method = "POST", .path = kSessionPath, .body = body.take(), .content_type = "application/json"},
             [loop = loop_, take](const Result<service::Reply>& reply) { loop->post([take, reply] { take(reply); }); });
}

bool Gate::remote_holds(const std::shared_ptr<RemoteSession>& session) {
  if (loop_->now_ms() >= session->ask_at_ms) {
    session->ask_at_ms = INT64_MAX;
    ask_about(session->id, false, "open pages", [session](const Result<Caller>& caller) {
      session->ended = !caller;
      if (caller) session->ask_at_ms = caller->remote->ask_at_ms;
    });
  }
  return !session->ended;
}

}  // namespace weir::web
