#include "broker/security/auth/issuer_keys.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/auth/token_text.h"
#include "base/text/diag.h"
#include "base/text/saved_text.h"

namespace weir::broker {
namespace {

constexpr size_t kKeySetBytesMax = 1 << 20;
constexpr const char* kKeysSetting = "sasl.oauthbearer.jwks.endpoint.url";
constexpr const char* kNoUsableKey = "it has no RSA key of at least 2048 bits and no EC key for signatures";

Result<KeySet> keys_in_file(const std::string& path) {
  TRY_ASSIGN(const std::string text, read_saved_text(path, kKeySetBytesMax));
  return KeySet::parse(text);
}

Result<KeySet> keys_in_reply(const Result<HttpReply>& reply) {
  if (!reply) return reply.error();
  if (reply->status != 200)
    return Error(ErrorCode::not_found, "keys", fmt::format("the issuer responded with status {}", reply->status));
  if (reply->cut) return Error(ErrorCode::limit_reached, "keys", "the issuer's response is over 1 MiB");
  return KeySet::parse(reply->body);
}

}  // namespace

IssuerKeys::IssuerKeys(io::Runtime& runtime, KeysLocation location)
    : runtime_(runtime), location_(std::move(location)), paid_until_(runtime.now()), files_(runtime) {}

Status IssuerKeys::start() {
  const auto path = auth::path_of_file_url(location_.url);
  if (!path) {
    fetch();
    return {};
  }
  Result<KeySet> keys = keys_in_file(*path);
  if (!keys || keys->empty()) {
    return Error(ErrorCode::invalid_config, "config",
                 fmt::format("{}: {}", kKeysSetting, keys ? kNoUsableKey : keys.error().detail));
  }
  fetched(std::move(keys));
  return {};
}

void IssuerKeys::look_again(std::function<void()> done) {
  constexpr size_t kWaitingMax = 1024;
  if (waiting_.size() >= kWaitingMax) return done();
  if (!fetching_) {
    if (paid_until_ - runtime_.now() > (kFetchesAtOnce - 1) * kFetchPause) return done();
    paid_until_ = std::max(paid_until_, runtime_.now()) + kFetchPause;
  }
  waiting_.push_back(std::move(done));
  fetch();
}

void IssuerKeys::reload(std::function<void(Status)> done) {
  const auto begin = [this, done = std::move(done)] {
    waiting_.emplace_back([this, done] { done(last_fetch_); });
    fetch();
  };
  fetching_ ? waiting_.push_back(begin) : begin();  // a fetch that is under way may bring the former keys
}

void IssuerKeys::fetch() {
  if (std::exchange(fetching_, true)) return;
  const auto deliver = [this, &runtime = runtime_, alive = lifetime_.watch()](const Result<KeySet>& keys) {
    runtime.post([this, alive, keys] {
      if (alive) fetched(keys);
    });
  };
  if (const auto path = auth::path_of_file_url(location_.url)) {
    const auto keys = std::make_shared<Result<KeySet>>(ErrorCode::cancelled);
    return files_.run([keys, path = *path] { *keys = keys_in_file(path); }, [this, keys] { fetched(*keys); });
  }
  // A redirect is not followed, because it could lead from https to http.
  http_.send({.url = *Url::parse(location_.url),
              .headers = {{"Accept", "application/json"}},
              .timeout = 5s,
              .reply_bytes_max = kKeySetBytesMax,
              .config = {.follow_redirects = false, .ca_file = location_.ca_file}},
             [deliver](const Result<HttpReply>& reply) { deliver(keys_in_reply(reply)); });
}

void IssuerKeys::fetched(Result<KeySet> keys) {
  fetching_ = false;
  last_fetch_ = {};
  if (!keys || keys->empty())
    last_fetch_ = Error(ErrorCode::invalid_config, "config",
                        fmt::format("{}: {}", kKeysSetting, keys ? kNoUsableKey : keys.error().detail));
  Duration pause = std::max<Duration>(location_.refresh, 100ms);
  if (keys) {
    if (keys->empty()) WEIR_WARN("{}: {}, so every token is refused", kKeysSetting, kNoUsableKey);
    if (std::exchange(failures_, 0) > 0) WEIR_INFO("{}: the keys have been fetched", kKeysSetting);
    problem_ = keys->empty() ? kNoUsableKey : "";
    keys_ = std::make_shared<const KeySet>(std::move(*keys));
  } else {
    if (!keys_) problem_ = keys.error().detail;
    pause = 1s * (1 << std::min(failures_++, 6));
    WEIR_WARN("{}: {}; {}", kKeysSetting, keys.error().detail,
              keys_ ? "the last keys stay in use" : "nobody can log in with a token until a fetch succeeds");
  }
  runtime_.arm_in(timer_, pause);
  for (const auto& done : std::exchange(waiting_, {})) done();
}

}  // namespace weir::broker
