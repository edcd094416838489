#include "base/tls/key_store.h"

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include <algorithm>
#include <ctime>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/hex.h"
#include "base/text/saved_text.h"
#include "base/text/shell_word.h"

namespace weir::tls {
namespace {

Error bad_store(const StoreBytes& from, std::string_view what, ErrorCode code = ErrorCode::invalid_config) {
  ERR_clear_error();
  return {code, "tls", fmt::format("{} {}", from.name, what)};
}

/// A block as OpenSSL reads it. In settings, its lines may be joined by spaces, by backslashes or by "\n".
std::string tidy_pem(std::string_view label, std::string_view body) {
  constexpr size_t kLineBytes = 64;
  std::string out = fmt::format("-----BEGIN {}-----\n", label);
  size_t in_line = 0;
  std::string text(body);
  for (size_t at = text.find('\\'); at != std::string::npos; at = text.find('\\', at)) {
    if (text[at + 1] == 'n' || text[at + 1] == 'r') text[at + 1] = ' ';
    text[at] = ' ';
  }
  if (const size_t info = text.find("DEK-Info: "); info != std::string::npos) {  // OpenSSL's old encryption of keys
    const size_t end = std::min(text.find_first_of(" \n", info + 10), text.size());
    out += fmt::format("Proc-Type: 4,ENCRYPTED\n{}\n\n", text.substr(info, end - info));
    text.erase(0, end);
  }
  for (const char c : text) {
    if (c == ' ' || c == '\t' || c == '\n') continue;
    if (in_line++ == kLineBytes) {
      out += '\n';
      in_line = 1;
    }
    out += c;
  }
  return out + fmt::format("\n-----END {}-----\n", label);
}

/// Without it, OpenSSL would ask at the terminal.
int give_password(char* into, int size, int /*writing*/, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  return text.size() > static_cast<size_t>(size) ? -1 : static_cast<int>(text.copy(into, text.size()));
}

/// Ciphers such as RC2, which Java 8 and OpenSSL 1 use for stores, are loaded only when a store needs them.
bool load_legacy_ciphers() {
  static const OSSL_PROVIDER* const provider = OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
  return provider != nullptr;
}

Result<OwnedKey> read_pem_key(const StoreBytes& from, const std::string& block, std::vector<std::string> passwords) {
  const bool encrypted = block.find("ENCRYPTED") != std::string::npos;
  passwords.emplace_back();
  for (int round = 0; round == 0 || (round == 1 && encrypted && load_legacy_ciphers()); ++round) {
    for (std::string& password : passwords) {
      OwnedKey key(PEM_read_bio_PrivateKey(reader_of(block).get(), nullptr, give_password, &password));
      if (key) return key;
    }
  }
  if (encrypted) return bad_store(from, "has an encrypted key, and no password fits", ErrorCode::permission_denied);
  return bad_store(from, "has a private key that cannot be read; check that it is complete");
}

Result<Store> read_pem(const StoreBytes& from, std::string_view text, const std::vector<std::string>& passwords,
                       bool wants_key) {
  constexpr std::string_view kBegin = "-----BEGIN ", kDashes = "-----";
  Store out;
  for (size_t at = text.find(kBegin); at != std::string_view::npos; at = text.find(kBegin)) {
    text.remove_prefix(at + kBegin.size());
    const std::string_view label = text.substr(0, text.find(kDashes));
    text.remove_prefix(std::min(label.size() + kDashes.size(), text.size()));
    const size_t end = text.find(fmt::format("-----END {}-----", label));
    if (end == std::string_view::npos) return bad_store(from, "is cut off: a BEGIN line has no END line");
    const std::string block = tidy_pem(label, text.substr(0, end));
    text.remove_prefix(end);
    if (label.ends_with("CERTIFICATE")) {
      std::string none;
      out.certificates.emplace_back(PEM_read_bio_X509_AUX(reader_of(block).get(), nullptr, give_password, &none));
      if (!out.certificates.back())
        return bad_store(from,
                         fmt::format("has a certificate that cannot be read (number {}); check that it is complete",
                                     out.certificates.size()));
    } else if (label.ends_with("PRIVATE KEY") && wants_key && !out.key) {
      TRY_ASSIGN(out.key, read_pem_key(from, block, passwords));
    }
  }
  return out;
}

Result<Store> read_pkcs12(const StoreBytes& from, PKCS12& store, std::vector<std::string> passwords) {
  const bool has_mac = PKCS12_mac_present(&store) == 1;
  passwords.emplace(has_mac ? passwords.end() : passwords.begin());
  bool password_fits = false;
  for (const std::string& password : passwords) {
    // PKCS12_parse() of OpenSSL 3.0 takes a password only if a MAC confirms it.
    if (!has_mac && !password.empty()) PKCS12_set_mac(&store, password.c_str(), -1, nullptr, 0, 1, nullptr);
    if (has_mac && !password.empty()) {
      if (PKCS12_verify_mac(&store, password.c_str(), -1) != 1) continue;
      password_fits = true;
    }
    for (int round = 0; round == 0 || (round == 1 && load_legacy_ciphers()); ++round) {
      EVP_PKEY* key = nullptr;
      X509* own = nullptr;
      STACK_OF(X509)* others = nullptr;
      if (PKCS12_parse(&store, password.c_str(), &key, &own, &others) != 1) continue;
      Store out{.key = OwnedKey(key)};
      if (own != nullptr) out.certificates.emplace_back(own);
      while (X509* other = sk_X509_shift(others)) out.certificates.emplace_back(other);
      sk_X509_free(others);
      return out;
    }
  }
  if (!password_fits) return bad_store(from, "is a PKCS12 store, and no password fits", ErrorCode::permission_denied);
  return bad_store(from,
                   fmt::format("cannot be decrypted: its cipher is too old, or its key has another password. Write "
                               "it again with Java 17 or later: keytool -importkeystore -srckeystore {} "
                               "-destkeystore {} -deststoretype PKCS12",
                               shell_word(from.name), shell_word(from.name + ".new.p12")));
}

Result<Store> read_any_store(const StoreBytes& from, const std::vector<std::string>& passwords, bool wants_key) {
  const bool jks = from.bytes.starts_with("\xfe\xed\xfe\xed");
  if (jks || from.bytes.starts_with("\xce\xce\xce\xce")) {
    const std::string stem = from.name.substr(0, from.name.size() - (from.name.ends_with(".jks") ? 4 : 0));
    return bad_store(from,
                     fmt::format("is in Java's {0} format, which Weir does not read. Convert it to PKCS12, and name "
                                 "the new file instead: keytool -importkeystore -srckeystore {1} -srcstoretype {0} "
                                 "-destkeystore {2} -deststoretype PKCS12",
                                 jks ? "JKS" : "JCEKS", shell_word(from.name), shell_word(stem + ".p12")));
  }
  if (const Owned<PKCS12, PKCS12_free> store(d2i_PKCS12_bio(reader_of(from.bytes).get(), nullptr)); store)
    return read_pkcs12(from, *store, passwords);
  if (OwnedX509 certificate(d2i_X509_bio(reader_of(from.bytes).get(), nullptr)); certificate) {
    Store out;
    out.certificates.push_back(std::move(certificate));
    return out;
  }
  const std::string text = clean_text(from.bytes);
  if (text.find("-----BEGIN ") != std::string::npos) return read_pem(from, text, passwords, wants_key);
  return bad_store(from, from.bytes.empty() ? "is empty" : "is neither PEM nor a complete PKCS12 store");
}

/// The attributes that RFC 2253 §2.3 names; others are written as numbers.
const char* keyword_of(int nid) {
  constexpr std::pair<int, const char*> kKeywords[] = {
      {NID_commonName, "CN"},          {NID_countryName, "C"},      {NID_localityName, "L"},
      {NID_stateOrProvinceName, "ST"}, {NID_organizationName, "O"}, {NID_organizationalUnitName, "OU"},
      {NID_streetAddress, "STREET"},   {NID_domainComponent, "DC"}, {NID_userId, "UID"}};
  const auto* found = std::ranges::find(kKeywords, nid, &std::pair<int, const char*>::first);
  return found == std::end(kKeywords) ? nullptr : found->second;
}

std::string escaped_in_name(std::string_view value) {
  const size_t first = value.find_first_not_of(" \r"), last = value.find_last_not_of(" \r");
  std::string out;
  for (size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      out += "\\00";
      continue;
    }
    if (i < first || i > last || std::string_view(",=+<>#;\"\\").find(value[i]) != std::string_view::npos) out += '\\';
    out += value[i];
  }
  return out;
}

std::string attribute_text(const X509_NAME_ENTRY& entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(&entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(&entry);
  const char* keyword = keyword_of(OBJ_obj2nid(type));
  char number[128] = "";
  OBJ_obj2txt(number, sizeof number, type, 1);
  std::string out = std::string(keyword != nullptr ? keyword : number) + '=';
  unsigned char* bytes = nullptr;
  if (const int size = keyword != nullptr ? ASN1_STRING_to_UTF8(&bytes, value) : -1; size >= 0) {
    out += escaped_in_name({reinterpret_cast<char*>(bytes), static_cast<size_t>(size)});
  } else {
    out += '#';
    for (int i = 0, encoded = i2d_ASN1_PRINTABLE(value, &bytes); i < encoded; ++i) append_hex(out, bytes[i]);
  }
  OPENSSL_free(bytes);
  return out;
}

}  // namespace

Result<Store> read_store(const StoreBytes& from, const std::vector<std::string>& passwords, bool wants_key) {
  Result<Store> store = read_any_store(from, passwords, wants_key);
  ERR_clear_error();
  return store;
}

std::string distinguished_name(const X509_NAME& name) {
  std::vector<std::string> parts;
  for (int i = 0, part = -1; i < X509_NAME_entry_count(&name); ++i) {
    const X509_NAME_ENTRY& entry = *X509_NAME_get_entry(&name, i);
    const bool same_part = std::exchange(part, X509_NAME_ENTRY_set(&entry)) == X509_NAME_ENTRY_set(&entry);
    (same_part ? parts.back() += '+' : parts.emplace_back()) += attribute_text(entry);
  }
  return fmt::format("{}", fmt::join(parts.rbegin(), parts.rend(), ","));
}

WallMillis expiry_of(const X509& certificate) {
  std::tm time{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(&certificate), &time) == 1 ? WallMillis{timegm(&time)} * 1000 : 0;
}

}  // namespace weir::tls
