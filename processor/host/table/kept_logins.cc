#include "processor/host/table/kept_logins.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>

#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/text/base64.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "base/util/shares.h"
#include "processor/sql/stored_script.h"

namespace weir::processor::host {
namespace {

constexpr size_t kSealTagBytes = 32;

struct HiddenValues {
  std::vector<std::string> values;
  template <class V>
  void fields(V& v) const {
    v.field("values", values);
  }
};

/// AES-256 in counter mode, then HMAC-SHA-256. The keys are used for one text only, so the counter begins at 0.
class LoginSeal {
 public:
  LoginSeal(const std::string& salt, const std::string& shown)
      : key_(auth::scram_hmac(auth::Scram::sha256, salt, shown)) {}

  std::string close(const std::string& text) const {
    const std::string encrypted = flip(text);
    return encrypted + tag_of(encrypted);
  }
  std::optional<std::string> open(std::string_view sealed) const {
    if (sealed.size() < kSealTagBytes) return std::nullopt;
    const std::string_view encrypted = sealed.substr(0, sealed.size() - kSealTagBytes);
    if (!auth::same_secret(tag_of(encrypted), sealed.substr(encrypted.size()))) return std::nullopt;
    return flip(encrypted);
  }

 private:
  std::string key_for(std::string_view use) const { return auth::scram_hmac(auth::Scram::sha256, key_, use); }
  std::string tag_of(std::string_view bytes) const {
    return auth::scram_hmac(auth::Scram::sha256, key_for("tag"), bytes);
  }
  std::string flip(std::string_view text) const {
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                                 EVP_CIPHER_CTX_free);
    const std::string key = key_for("cipher");
    const std::array<uint8_t, 16> counter{};
    std::vector<uint8_t> out(text.size());
    int written = 0;
    const bool done = cipher &&
                      EVP_EncryptInit(cipher.get(), EVP_aes_256_ctr(), as_bytes(key).data(), counter.data()) == 1 &&
                      EVP_EncryptUpdate(cipher.get(), out.data(), &written, as_bytes(text).data(),
                                        static_cast<int>(text.size())) == 1;
    CHECK(done, "OpenSSL has AES");
    return {out.begin(), out.end()};
  }

  const std::string key_;
};

std::string principal_of(const std::optional<service::Owner>& owner) { return owner ? owner->who.principal : ""; }

}  // namespace

std::optional<SealedLogins> SealedLogins::of(const JobDefinition& job, std::string salt) {
  const auto logins = table_logins(script_as_written(job.whole_sql()));
  if (!logins || std::ranges::all_of(logins->hidden, &std::string::empty)) return std::nullopt;
  SealedLogins out{job.name, principal_of(job.owner), std::move(salt), ""};
  const std::string values = JsonWriter().value(HiddenValues{logins->hidden}).take();
  append_base64(out.sealed, LoginSeal(out.salt, logins->shown).close(values));
  return out;
}

std::optional<TableLogins> SealedLogins::open(const std::string& shown) const {
  std::string bytes;
  const auto json = decode_base64(sealed, bytes) ? LoginSeal(salt, shown).open(bytes) : std::nullopt;
  if (!json) return std::nullopt;
  auto hidden = JsonFields::parse<HiddenValues>(*json);
  return hidden ? std::optional(TableLogins{shown, std::move(hidden->values)}) : std::nullopt;
}

service::StateRecord SealedLogins::record() const {
  return {"logins/" + salt, Buffer::copy_of(as_bytes(JsonWriter().value(*this).text()))};
}

Status KeptLogins::replay(const std::string& salt, const std::optional<ConstBytes>& value) {
  std::erase_if(kept_, [&](const SealedLogins& old) { return old.salt == salt; });
  if (!value) return {};
  TRY_ASSIGN(SealedLogins logins, JsonFields::parse<SealedLogins>(as_string(*value), JsonFields::Check::types));
  kept_.push_back(std::move(logins));
  Shares::trim(kept_, kJobsMax, [](const SealedLogins& each) -> const std::string& { return each.owner; });
  return {};
}

Result<std::string> with_known_passwords(std::string_view script, const std::string& name,
                                         const auth::Rights& submitter, const std::vector<SealedLogins>& known) {
  TRY_ASSIGN(const TableLogins wanted, table_logins(script));
  const std::string user = principal_of(service::owner_for(submitter));
  using LastOfJobs = std::map<std::pair<std::string, std::string>, TableLogins>;  // by name and owner
  std::map<int, LastOfJobs> fitting;                                              // the best rank is the lowest
  for (const SealedLogins& each : known) {
    if (each.owner != user && !submitter.unlimited()) continue;
    auto logins = each.open(wanted.shown);
    if (!logins || logins->hidden.size() != wanted.hidden.size()) continue;
    for (size_t i = 0; i < wanted.hidden.size(); ++i)
      if (!wanted.hidden[i].empty()) logins->hidden[i].clear();  // the script has its own
    const int rank = (each.job == name ? 0 : 2) + (each.owner == user ? 0 : 1);
    fitting[rank][{each.job, each.owner}] = std::move(*logins);
  }
  if (fitting.empty()) return std::string(script);
  const auto& [first_job, first] = *fitting.begin()->second.begin();
  for (const auto& [job, other] : fitting.begin()->second) {
    if (other.hidden == first.hidden) continue;
    return Error(ErrorCode::invalid_argument, "job",
                 fmt::format("*** may stand for the secrets of job {} or of job {}; put them back, or give the job one "
                             "of these names",
                             first_job.first, job.first));
  }
  return restore_passwords(script, first);
}

}  // namespace weir::processor::host
