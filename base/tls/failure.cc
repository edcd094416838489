#include "base/tls/failure.h"

#include <openssl/ssl.h>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "base/text/time_text.h"
#include "base/tls/context.h"
#include "base/tls/key_store.h"

namespace weir::tls {
namespace {

struct RefusedCertificate {
  std::string subject, why;
};

int refusal_slot() {
  static const int slot = SSL_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* noted, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<RefusedCertificate*>(noted); });
  return slot;
}

const RefusedCertificate* refusal_in(const SSL& session) {
  return static_cast<const RefusedCertificate*>(SSL_get_ex_data(&session, refusal_slot()));
}

std::string shown_name(const X509_NAME* name) { return printable(distinguished_name(*name).substr(0, 200)); }

std::string why_refused(X509_STORE_CTX& check) {
  const int error = X509_STORE_CTX_get_error(&check);
  const X509* presented = X509_STORE_CTX_get0_cert(&check);
  const X509* culprit = X509_STORE_CTX_get_current_cert(&check);
  if (culprit == nullptr) culprit = presented;
  const std::string subject = shown_name(X509_get_subject_name(culprit));
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return fmt::format("the certificate {} expired on {}; replace it", subject, rfc3339(expiry_of(*culprit)));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return fmt::format("the certificate {} is not valid yet; check the clocks", subject);
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH: {
      X509_VERIFY_PARAM* wanted = X509_STORE_CTX_get0_param(&check);
      const char* name = X509_VERIFY_PARAM_get0_host(wanted, 0);
      char* address = name != nullptr ? nullptr : X509_VERIFY_PARAM_get1_ip_asc(wanted);
      const std::string host = name != nullptr ? name : address != nullptr ? address : "";
      OPENSSL_free(address);
      return fmt::format(
          "the certificate {} is not for the host {}; connect by a name that it has, or add this one "
          "to its subject alternative names (ssl.endpoint.identification.algorithm)",
          subject, printable(host));
    }
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return fmt::format(
          "the certificate {} is not trusted; if it should be, add its CA, {}, to the trust store "
          "(ssl.truststore.location)",
          shown_name(X509_get_subject_name(presented)), shown_name(X509_get_issuer_name(culprit)));
    case X509_V_ERR_INVALID_PURPOSE:
      return fmt::format(
          "the certificate {} is not for this purpose; a node's needs the extended key usages "
          "serverAuth and clientAuth, and a client's clientAuth",
          subject);
    default:
      return fmt::format("the certificate {} is refused ({}); replace it", subject,
                         X509_verify_cert_error_string(error));
  }
}

}  // namespace

int note_certificate(int valid, X509_STORE_CTX* check) {
  auto* session = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (valid != 0 || session == nullptr || refusal_in(*session) != nullptr) return valid;
  auto* noted = new RefusedCertificate{distinguished_name(*X509_get_subject_name(X509_STORE_CTX_get0_cert(check))),
                                       why_refused(*check)};
  if (SSL_set_ex_data(session, refusal_slot(), noted) != 1) delete noted;
  return valid;
}

bool refused_certificate(const ssl_st& session) {
  return refusal_in(session) != nullptr ||
         ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE;
}

std::string presented_subject(const ssl_st& session) {
  if (const RefusedCertificate* refused = refusal_in(session)) return refused->subject;
  const X509* certificate = SSL_get0_peer_certificate(&session);
  return certificate == nullptr ? "" : distinguished_name(*X509_get_subject_name(certificate));
}

std::string failure_of(ssl_st& session) {
  const unsigned long error = ERR_peek_last_error();
  const std::string reason = take_openssl_error();
  if (const RefusedCertificate* refused = refusal_in(session)) return refused->why;
  const bool server = SSL_is_server(&session) == 1;
  const char* peer = server ? "the client" : "the server";
  switch (error == 0 ? SSL_R_UNEXPECTED_EOF_WHILE_READING : ERR_GET_REASON(error)) {
    case SSL_R_UNEXPECTED_EOF_WHILE_READING:
      if (server || SSL_is_init_finished(&session) == 1) return fmt::format("{} closed the connection", peer);
      return "the server closed the connection during the TLS handshake; check that its listener has TLS "
             "(security.protocol)";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_UNKNOWN_PROTOCOL:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return server ? "the client sent plaintext to a listener with TLS; set its security.protocol to SSL or SASL_SSL"
                    : "the server does not respond with TLS; check the port and security.protocol";
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
      return "the client sent plain HTTP to a listener with TLS";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client presented no certificate (ssl.client.auth is required); give it one from a CA in the trust "
             "store";
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "the server requires a certificate; set ssl.keystore.location";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return fmt::format("{} refuses our certificate as expired; replace it", peer);
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return fmt::format("{} refuses our certificate ({}); check that its trust store has our CA{}", peer, reason,
                         server ? ", and that the certificate names the host that it connects to" : "");
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return fmt::format("{} has no version of TLS in common with us; see ssl.enabled.protocols", peer);
    case SSL_R_NO_SHARED_CIPHER:
      return fmt::format("{} has no cipher in common with us; see ssl.cipher.suites", peer);
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return fmt::format(
          "{} ended the handshake: it may need a certificate (ssl.keystore.location) or other ciphers "
          "(ssl.cipher.suites); see its log",
          peer);
    default:
      return "TLS failed: " + reason;
  }
}

}  // namespace weir::tls
