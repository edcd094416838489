#include "base/auth/scram_client.h"

#include <charconv>
#include <map>
#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "base/auth/scram_messages.h"
#include "base/text/base64.h"

namespace weir::auth {
namespace {

class ScramLogin final : public SaslClient, public std::enable_shared_from_this<ScramLogin> {
 public:
  ScramLogin(Scram hash, std::string user, std::string password, std::string (*nonce)())
      : hash_(hash), user_(std::move(user)), password_(std::move(password)), nonce_(nonce) {}

  std::string_view mechanism() const override { return name_of(hash_); }
  std::string user() const override { return user_; }
  Result<std::unique_ptr<SaslExchange>> begin() override {
    return std::unique_ptr<SaslExchange>(std::make_unique<Exchange>(shared_from_this()));
  }

 private:
  class Exchange final : public SaslExchange {
   public:
    explicit Exchange(std::shared_ptr<ScramLogin> login)
        : login_(std::move(login)),
          nonce_(login_->nonce_()),
          first_(fmt::format("n={},r={}", sasl_name(login_->user_), nonce_)) {}

    Result<std::optional<std::string>> step(std::string_view from_server) override {
      if (++steps_ == 1) return std::optional("n,," + first_);
      if (steps_ == 2) return prove(from_server);
      std::string signature;
      if (!decode_base64(take_attribute(from_server, 'v').value_or(""), signature) || signature.empty() ||
          !same_secret(signature, server_signature_))
        return failed("the server has not proved that it knows the password; check its address");
      return std::optional<std::string>();
    }

   private:
    static Error failed(const char* why) { return {ErrorCode::sasl_authentication_failed, "SCRAM", why}; }

    Result<std::optional<std::string>> prove(std::string_view challenge) {
      std::string_view rest = challenge;
      const std::string_view nonce = take_attribute(rest, 'r').value_or("");
      if (!nonce.starts_with(nonce_) || nonce == nonce_) return failed("the server has not continued the nonce");
      std::string salt;
      if (!decode_base64(take_attribute(rest, 's').value_or(""), salt) || salt.empty())
        return failed("the server has sent no salt");
      const std::string_view count = take_attribute(rest, 'i').value_or("0");
      int32_t iterations = 0;
      const char* const end = count.data() + count.size();
      if (std::from_chars(count.data(), end, iterations).ptr != end || iterations < kScramIterationsMin ||
          iterations > kScramIterationsMax)
        return failed("the server's number of iterations is not between 4096 and 16384");
      const Scram hash = login_->hash_;
      const std::string salted = login_->salted(salt, iterations);
      const ScramCredential keys = scram_credential(hash, salted, salt, iterations);
      const std::string last = fmt::format("c=biws,r={}", nonce),
                        all = fmt::format("{},{},{}", first_, challenge, last);
      server_signature_ = scram_hmac(hash, keys.server_key, all);
      const std::string proof = exclusive_or(scram_hmac(hash, salted, "Client Key"),
                                             scram_hmac(hash, keys.stored_key, all));
      return std::optional(last + ",p=" + base64_of(proof));
    }

    const std::shared_ptr<ScramLogin> login_;
    const std::string nonce_, first_;
    std::string server_signature_;
    int steps_ = 0;
  };

  std::string salted(const std::string& salt, int32_t iterations) {
    constexpr size_t kSaltsMax = 256;  // each node may have one of its own
    const std::lock_guard lock(mutex_);
    if (salted_.size() > kSaltsMax) salted_.clear();
    std::string& kept = salted_[{salt, iterations}];
    if (kept.empty()) kept = salted_password(hash_, password_, salt, iterations);
    return kept;
  }

  const Scram hash_;
  const std::string user_, password_;
  std::string (*const nonce_)();
  std::mutex mutex_;
  std::map<std::pair<std::string, int32_t>, std::string> salted_;
};

}  // namespace

std::shared_ptr<SaslClient> scram_client(Scram mechanism, std::string user, std::string password,
                                         std::string (*nonce)()) {
  return std::make_shared<ScramLogin>(mechanism, std::move(user), std::move(password), nonce);
}

}  // namespace weir::auth
