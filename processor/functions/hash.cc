#include <openssl/evp.h>

#include "base/text/hex.h"
#include "processor/functions/each_row.h"
#include "processor/functions/registry.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

Text digest(Row& row, Text s, const EVP_MD* algorithm) {
  unsigned char bytes[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(s.data(), s.size(), bytes, &size, algorithm, nullptr) != 1)
    return row.fail("this system's OpenSSL refuses the hash function"), Text{};
  std::string& out = row.buffer();
  for (unsigned i = 0; i < size; ++i) append_hex(out, bytes[i]);
  return row.keep(out);
}

template <const EVP_MD* (*kAlgorithm)()>
Text digest_by(Row& row, Text s) {
  return digest(row, s, kAlgorithm());
}

const EVP_MD* sha2_of(int64_t bits) {
  return bits == 224   ? EVP_sha224()
         : bits == 256 ? EVP_sha256()
         : bits == 384 ? EVP_sha384()
         : bits == 512 ? EVP_sha512()
                       : nullptr;
}

constexpr const char* kSha2Bits = "SHA2 takes 224, 256, 384 or 512 bits";

Text sha2(Row& row, Text s, int64_t bits) {
  const EVP_MD* algorithm = sha2_of(bits);
  if (!algorithm) return row.fail(kSha2Bits), Text{};
  return digest(row, s, algorithm);
}

Status check_sha2(const CallSite& site) {
  const Expr& bits = *site.args[1];
  if (bits.op != Op::literal || bits.null || sha2_of(bits.integer)) return {};
  return sql_error(site.args_at[1], kSha2Bits);
}

Function hash(const char* name, void (*eval)(FunctionCall&), const char* text, FunctionExample example) {
  return {.name = name, .parameters = "STRING", .result = kString, .eval = eval, .text = text, .examples = {example}};
}

}  // namespace

const std::vector<Function>& hash_functions() {
  static const std::vector<Function> rows = {
      hash("MD5", each_row<digest_by<EVP_md5>>, "MD5. All hashes are written in hexadecimal digits.",
           {"MD5('test')", "098f6bcd4621d373cade4e832627b4f6"}),
      hash("SHA1", each_row<digest_by<EVP_sha1>>, "SHA-1.",
           {"SHA1('test')", "a94a8fe5ccb19ba61c4c0873d391e987982fbbd3"}),
      hash("SHA224", each_row<digest_by<EVP_sha224>>, "SHA-2 with 224 bits.",
           {"SHA224('test')", "90a3ed9e32b2aaf4c61c410eb925426119e1a9dc53d4286ade99a809"}),
      hash("SHA256", each_row<digest_by<EVP_sha256>>, "SHA-2 with 256 bits.",
           {"SHA256('test')", "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}),
      hash("SHA384", each_row<digest_by<EVP_sha384>>, "SHA-2 with 384 bits.",
           {"LEFT(SHA384('test'), 16)", "768412320f7b0aa5"}),
      hash("SHA512", each_row<digest_by<EVP_sha512>>, "SHA-2 with 512 bits.",
           {"LEFT(SHA512('test'), 16)", "ee26b0dd4af7e749"}),
      {.name = "SHA2",
       .parameters = "STRING, INT",
       .result = kString,
       .eval = each_row<sha2>,
       .check = check_sha2,
       .text = "SHA-2 with 224, 256, 384 or 512 bits.",
       .examples = {{"LEFT(SHA2('test', 256), 16)", "9f86d081884c7d65"}}},
  };
  return rows;
}

}  // namespace weir::processor
