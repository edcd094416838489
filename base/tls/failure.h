#pragma once
#include <openssl/x509_vfy.h>

namespace weir::tls {

/// OpenSSL's verify callback. It keeps its verdict, and notes what failure_of() needs: a session forgets a certificate
/// that it has refused.
int note_certificate(int valid, X509_STORE_CTX* check);

}  // namespace weir::tls
