#include "base/tls/context.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <mutex>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/saved_text.h"
#include "base/text/time_text.h"
#include "base/tls/failure.h"
#include "base/tls/inline_stores.h"
#include "base/tls/key_store.h"
#include "base/tls/settings.h"

namespace weir::tls {
namespace {

using Sources = std::vector<Settings::Source>;

/// What the sources of some Settings held at one time.
struct StoreContents {
  std::vector<StoreBytes> own, trusted;
  bool operator==(const StoreContents&) const = default;
};

struct LoadedContext {
  std::shared_ptr<SSL_CTX> native;
  std::vector<Certificate> certificates;
  StoreContents contents;
};

Error unusable(std::string detail) {
  ERR_clear_error();
  return {ErrorCode::invalid_config, "tls", std::move(detail)};
}

Result<std::vector<StoreBytes>> read_sources(const Sources& sources) {
  std::vector<StoreBytes> out;
  for (const Settings::Source& source : sources) {
    if (!source.is_file()) {
      out.push_back({source.key, source.value});
      continue;
    }
    if (source.value.find("-----BEGIN") != std::string::npos)
      return unusable(source.key + " must name a file, not hold its text");
    auto bytes = read_saved_bytes(source.value, config::kFileBytesMax);
    if (!bytes) return unusable(fmt::format("{}: {}", source.key, bytes.error().detail));
    out.push_back({source.value, std::move(*bytes)});
  }
  return out;
}

Result<Store> read_stores(const Sources& sources, const std::vector<StoreBytes>& contents,
                          const std::vector<std::string>& passwords, bool own) {
  Store all;
  for (size_t i = 0; i < sources.size(); ++i) {
    auto store = read_store(contents[i], passwords, own);
    if (!store) {
      const char* next = store.code() != ErrorCode::permission_denied ? ""
                         : own ? "; check ssl.keystore.password and ssl.key.password"
                               : "; check ssl.truststore.password";
      return unusable((sources[i].is_file() ? sources[i].key + ": " : "") + store.error().detail + next);
    }
    if (!all.key) all.key = std::move(store->key);
    std::ranges::move(store->certificates, std::back_inserter(all.certificates));
  }
  return all;
}

Certificate described(const X509& certificate, const std::string& source, bool vital) {
  return {distinguished_name(*X509_get_subject_name(&certificate)), source, expiry_of(certificate), vital};
}

/// Among the certificates that `fits` accepts, the one that lasts longest; null if there is none.
X509* longest_lasting(const Store& store, const auto& fits) {
  X509* best = nullptr;
  for (const OwnedX509& certificate : store.certificates)
    if (fits(certificate.get()) && (best == nullptr || expiry_of(*certificate) > expiry_of(*best)))
      best = certificate.get();
  return best;
}

X509* issuer_in(const Store& store, X509* certificate) {
  return longest_lasting(store, [&](X509* issuer) { return X509_check_issued(issuer, certificate) == X509_V_OK; });
}

/// The key's certificate and its issuers. A store may have them in any order, and others beside them.
Result<std::vector<X509*>> chain_in(const Store& own, const Settings& settings,
                                    const std::vector<StoreBytes>& contents) {
  const std::string key = settings.own.front().key,
                    names = contents.size() == 1 ? contents[0].name : contents[0].name + " with " + contents[1].name;
  if (!own.key)
    return unusable(
        fmt::format("{}: {} has no private key; a PEM key store has the key and the certificates in one file, "
                    "or in ssl.key.location and ssl.certificate.location",
                    key, names));
  if (own.certificates.empty())
    return unusable(
        fmt::format("{}: {} has a key but no certificate; append it, or set ssl.certificate.location", key, names));
  if (EVP_PKEY_is_a(own.key.get(), "DSA") == 1)
    return unusable(
        fmt::format("{}: {} has a DSA key, which TLS 1.3 and current clients do not take; make an RSA or EC "
                    "key (keytool -keyalg RSA)",
                    key, names));
  std::vector<X509*> chain{
      longest_lasting(own, [&](X509* c) { return X509_check_private_key(c, own.key.get()) == 1; })};
  if (chain[0] == nullptr)
    return unusable(
        fmt::format("{}: the private key in {} does not match its certificate, {}; use the key that the "
                    "certificate was issued for",
                    key, names, printable(described(*own.certificates[0], "", true).subject)));
  while (X509* issuer = issuer_in(own, chain.back())) {
    if (std::ranges::any_of(chain, [&](X509* c) { return X509_cmp(c, issuer) == 0; })) break;
    chain.push_back(issuer);
  }
  return chain;
}

/// OpenSSL's own rules for strength, except for the own chain: that is for the peer to judge.
void leave_own_chain_unjudged(SSL_CTX* native) {
  static const auto judge = SSL_CTX_get_security_callback(native);
  SSL_CTX_set_security_callback(native,
                                [](const SSL* s, const SSL_CTX* c, int op, int bits, int nid, void* other, void* ex) {
                                  return op == SSL_SECOP_CA_MD || op == SSL_SECOP_CA_KEY || op == SSL_SECOP_EE_KEY
                                             ? 1
                                             : judge(s, c, op, bits, nid, other, ex);
                                });
}

Status set_protocol(SSL_CTX* native, const Settings& settings) {
  constexpr long kPeerChainBytesMax = 64 << 10;
  constexpr int kSecurityLevel = 2;  // 112 bits, whatever the system's openssl.cnf says
  // Without resumed sessions, every connection is checked against the current trust store.
  SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                  SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(native, kPeerChainBytesMax);
  SSL_CTX_set_dh_auto(native, 1);
  SSL_CTX_set_security_level(native, kSecurityLevel);
  leave_own_chain_unjudged(native);
  SSL_CTX_set_min_proto_version(native, settings.version_min);
  SSL_CTX_set_max_proto_version(native, settings.version_max);
  if (SSL_CTX_set_ciphersuites(native, settings.ciphers_1_3.c_str()) != 1 ||
      (!settings.ciphers_1_2.empty() && SSL_CTX_set_cipher_list(native, settings.ciphers_1_2.c_str()) != 1))
    return unusable("ssl.cipher.suites: OpenSSL has none of these suites; name others, or remove the key");
  using enum Settings::PeerCertificate;
  if (settings.peer_certificate != ignored)
    SSL_CTX_set_verify(native,
                       SSL_VERIFY_PEER | (settings.peer_certificate == required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                       note_certificate);
  // As in Java, a trusted certificate need not be a root.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(native), X509_V_FLAG_PARTIAL_CHAIN);
  return {};
}

void trust_the_system(SSL_CTX* native) {
  SSL_CTX_set_default_verify_paths(native);
  // A library that was built for another system looks in the wrong place.
  if (::access(X509_get_default_cert_dir(), R_OK) == 0 || std::getenv(X509_get_default_cert_file_env()) != nullptr)
    return;
  for (const char* bundle : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"})
    if (SSL_CTX_load_verify_file(native, bundle) == 1) return;
}

/// `top` is the last of the own chain, or null.
Status set_trusted(LoadedContext& out, const Settings& settings, const StoreContents& contents, X509* top) {
  constexpr size_t kNamedToClientsMax = 100;  // Java refuses handshake messages over 32 KiB
  SSL_CTX* native = out.native.get();
  const bool server = settings.side == Context::Side::server;
  if (!settings.trusted_directory.empty()) {
    SSL_CTX_load_verify_dir(native, settings.trusted_directory.c_str());
    return Status();
  }
  if (settings.trusted.empty()) {
    if (!server) trust_the_system(native);
    return Status();
  }
  TRY_ASSIGN(const Store trusted, read_stores(settings.trusted, contents.trusted, settings.trusted_passwords, false));
  const std::string& source = contents.trusted[0].name;
  if (trusted.certificates.empty())
    return unusable(fmt::format("{}: {} has no certificate", settings.trusted[0].key, source));
  const X509* anchor = top != nullptr ? issuer_in(trusted, top) : nullptr;
  const X509* last = longest_lasting(trusted, [](X509*) { return true; });
  for (const OwnedX509& certificate : trusted.certificates) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(native), certificate.get());
    if (server && trusted.certificates.size() <= kNamedToClientsMax) SSL_CTX_add_client_CA(native, certificate.get());
    const X509* renewed = longest_lasting(trusted,
                                          [&](X509* c) { return X509_subject_name_cmp(c, certificate.get()) == 0; });
    if (renewed == certificate.get())
      out.certificates.push_back(described(*certificate, source, renewed == anchor || renewed == last));
  }
  return {};
}

Result<LoadedContext> make_native(const Settings& settings, const StoreContents& contents) {
  const bool server = settings.side == Context::Side::server;
  LoadedContext out{{SSL_CTX_new(server ? TLS_server_method() : TLS_client_method()), SSL_CTX_free}, {}, contents};
  SSL_CTX* native = out.native.get();
  if (native == nullptr) return unusable("OpenSSL cannot start: " + take_openssl_error());
  TRY(set_protocol(native, settings));
  TRY_ASSIGN(const Store own, read_stores(settings.own, contents.own, settings.own_passwords, true));
  std::vector<X509*> chain;
  if (!settings.own.empty()) {
    TRY_ASSIGN(chain, chain_in(own, settings, contents.own));
    ERR_clear_error();
    bool taken = SSL_CTX_use_certificate(native, chain[0]) == 1 && SSL_CTX_use_PrivateKey(native, own.key.get()) == 1;
    for (size_t i = 1; i < chain.size(); ++i) taken = taken && SSL_CTX_add1_chain_cert(native, chain[i]) == 1;
    if (!taken)
      return unusable(
          fmt::format("{}: OpenSSL refuses {}: {}", settings.own[0].key, contents.own[0].name, take_openssl_error()));
    for (const X509* certificate : chain)
      out.certificates.push_back(described(*certificate, contents.own.back().name, true));
  }
  TRY(set_trusted(out, settings, contents, chain.empty() ? nullptr : chain.back()));
  ERR_clear_error();
  return out;
}

Result<StoreContents> read_contents(const Settings& settings) {
  StoreContents out;
  TRY_ASSIGN(out.own, read_sources(settings.own));
  TRY_ASSIGN(out.trusted, read_sources(settings.trusted));
  return out;
}

class OpenSslContext final : public Context {
 public:
  OpenSslContext(Settings settings, LoadedContext loaded)
      : settings_(std::move(settings)), loaded_(std::make_shared<const LoadedContext>(std::move(loaded))) {}

  static Result<std::shared_ptr<Context>> make(const Settings& settings, const StoreContents& contents) {
    TRY_ASSIGN(LoadedContext loaded, make_native(settings, contents));
    return std::shared_ptr<Context>(std::make_shared<OpenSslContext>(settings, std::move(loaded)));
  }

  Session session(const std::string& host) const override {
    Session made(SSL_new(native().get()));
    if (!made) throw std::bad_alloc();
    if (settings_.side == Side::server) {
      SSL_set_accept_state(made.get());
      return made;
    }
    SSL_set_connect_state(made.get());
    const bool numeric = Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free>(a2i_IPADDRESS(host.c_str())) != nullptr;
    const std::string name = host.substr(0, host.size() - (host.ends_with('.') ? 1 : 0));
    if (!numeric && !name.empty()) SSL_set_tlsext_host_name(made.get(), name.c_str());
    // An empty name would turn the check off.
    if (settings_.checks_host && SSL_set1_host(made.get(), name.empty() ? "localhost" : name.c_str()) != 1)
      throw std::bad_alloc();
    ERR_clear_error();
    return made;
  }

  std::shared_ptr<ssl_ctx_st> native() const override { return loaded()->native; }
  std::vector<Certificate> certificates() const override { return loaded()->certificates; }

  Result<std::string> principal_of(const ssl_st& session) const override {
    if (SSL_get0_peer_certificate(&session) == nullptr) return std::string("User:ANONYMOUS");
    const std::string subject = presented_subject(session);
    if (const auto name = settings_.rules.apply(subject)) return "User:" + *name;
    return Error(ErrorCode::sasl_authentication_failed, "tls",
                 fmt::format("no rule of ssl.principal.mapping.rules fits the certificate {}; add one, or DEFAULT",
                             printable(subject)));
  }

  std::string flaw() const override {
    const auto current = loaded();
    X509* own = SSL_CTX_get0_certificate(current->native.get());
    if (own == nullptr) return {};
    const std::string& source = current->certificates[0].source;
    if (X509_cmp_current_time(X509_get0_notBefore(own)) > 0)
      return fmt::format("the certificate in {} is not valid yet; check its dates and this machine's clock", source);
    if (settings_.side == Side::server && X509_check_purpose(own, X509_PURPOSE_SSL_SERVER, 0) == 0)
      return fmt::format("the certificate in {} is not for servers; it needs the extended key usage serverAuth",
                         source);
    return {};
  }

  Result<std::shared_ptr<const Context>> renewed() override {
    const std::lock_guard lock(reloading_);
    TRY_ASSIGN(StoreContents contents, read_contents(settings_));
    if (contents == loaded()->contents) return std::shared_ptr<const Context>();
    if (contents != last_read_) {
      last_made_ = make(settings_, contents);
      last_read_ = std::move(contents);
    }
    if (!last_made_) return last_made_.error();
    std::shared_ptr<const Context> next = *last_made_;
    if (settings_.own.empty()) return next;
    const Certificate own = next->certificates()[0];
    if (own.expires_ms < std::min(loaded()->certificates[0].expires_ms, WallMillis{std::time(nullptr)} * 1000))
      return unusable(fmt::format("the certificate in {} expired on {}", own.source, rfc3339(own.expires_ms)));
    if (std::string why = next->flaw(); !why.empty() && flaw().empty()) return unusable(std::move(why));
    return next;
  }

  void adopt(const Context& renewed) override {
    auto replacement = static_cast<const OpenSslContext&>(renewed).loaded();
    const std::lock_guard lock(mutex_);
    loaded_.swap(replacement);
  }

 private:
  std::shared_ptr<const LoadedContext> loaded() const {
    const std::lock_guard lock(mutex_);
    return loaded_;
  }

  const Settings settings_;
  mutable std::mutex mutex_;  // for loaded_
  std::shared_ptr<const LoadedContext> loaded_;
  std::mutex reloading_;  // for the rest
  StoreContents last_read_;
  Result<std::shared_ptr<Context>> last_made_ = ErrorCode::not_found;  // from `last_read_`
};

}  // namespace

void FreeSession::operator()(ssl_st* session) const { SSL_free(session); }

Result<std::shared_ptr<Context>> Context::load(const config::Values& settings, Side side) {
  TRY_ASSIGN(const Settings checked, Settings::from(settings, side));
  TRY_ASSIGN(const StoreContents contents, read_contents(checked));
  return OpenSslContext::make(checked, contents);
}

Result<config::Values> inline_stores(const config::Values& settings) {
  TRY_ASSIGN(const Settings checked, Settings::from(settings, Context::Side::client));
  if (!checked.trusted_directory.empty()) return unusable("ssl.ca.location: name a file instead of a directory");
  TRY_ASSIGN(const StoreContents contents, read_contents(checked));
  config::Values out;
  for (const bool own : {true, false}) {
    TRY_ASSIGN(const Store store,
               own ? read_stores(checked.own, contents.own, checked.own_passwords, true)
                   : read_stores(checked.trusted, contents.trusted, checked.trusted_passwords, false));
    const OwnedBio text(BIO_new(BIO_s_mem()));
    bool ok = text &&
              (!own || !store.key ||
               PEM_write_bio_PKCS8PrivateKey(text.get(), store.key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1);
    for (const OwnedX509& certificate : store.certificates)
      ok = ok && PEM_write_bio_X509(text.get(), certificate.get()) == 1;
    if (!ok) return unusable("a store cannot be written as PEM: " + take_openssl_error());
    char* data = nullptr;
    if (const long size = BIO_get_mem_data(text.get(), &data); size > 0)
      out[own ? "ssl.key.pem" : "ssl.ca.pem"].assign(data, static_cast<size_t>(size));
  }
  return out;
}

Result<std::string> try_handshake(const Context& client, const Context& server, const std::string& host) {
  constexpr int kTurnsMax = 64;  // a long chain takes several, since the pair of BIOs holds one record
  const Session ends[] = {client.session(host), server.session()};
  if (host.empty()) X509_VERIFY_PARAM_set1_host(SSL_get0_param(ends[0].get()), nullptr, 0);
  BIO* pipes[2] = {};
  if (BIO_new_bio_pair(&pipes[0], 0, &pipes[1], 0) != 1) throw std::bad_alloc();
  for (const int i : {0, 1}) SSL_set_bio(ends[i].get(), pipes[i], pipes[i]);
  for (int turn = 0, done = 0; turn < kTurnsMax; ++turn) {
    SSL* end = ends[turn % 2].get();
    ERR_clear_error();
    const int error = SSL_get_error(end, SSL_do_handshake(end));
    done = error == SSL_ERROR_NONE ? done + 1 : 0;
    if (done == 2) return server.principal_of(*ends[1]);
    if (done == 0 && error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) return unusable(failure_of(*end));
  }
  return unusable("the TLS handshake does not end; shorten the certificate chain");
}

}  // namespace weir::tls
