#include "broker/security/auth/mechanisms.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/auth/scram_messages.h"
#include "base/text/base64.h"
#include "base/util/rng.h"

namespace weir::broker {
namespace {

using std::literals::operator""s;
using ::testing::HasSubstr;

/// The exchange of RFC 7677 §3, up to the client's final message.
struct RfcScram {
  static constexpr auth::Scram kHash = auth::Scram::sha256;
  RfcScram() {
    std::string salt;
    decode_base64("W22ZaJ0SNY7soEsUEjb6gQ==", salt);
    salted = auth::salted_password(kHash, "pencil", salt, 4096);
    credential = auth::scram_credential(kHash, salted, salt, 4096);
    challenge = server.challenge(credential, nonce.substr(client_nonce.size()));
  }
  /// With the right proof for this text.
  std::string proved(const std::string& text) const {
    const std::string all = "n=user,r=" + client_nonce + "," + challenge + "," + text;
    return text + ",p=" +
           base64_of(auth::exclusive_or(auth::scram_hmac(kHash, salted, "Client Key"),
                                        auth::scram_hmac(kHash, credential.stored_key, all)));
  }
  std::optional<std::string> finish(const std::string& message) const {
    ScramServer copy = server;
    return copy.take_proof(message) ? copy.accept(credential) : std::nullopt;
  }

  const std::string client_nonce = "rOprNGfwEbeRWgbNEkqO", nonce = client_nonce + "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  ScramServer server = ScramServer::begin(kHash, "n,,n=user,r=" + client_nonce).value();
  std::string salted, challenge;
  auth::ScramCredential credential;
};

TEST(Mechanisms, ScramFollowsTheRfc) {
  const RfcScram rfc;
  EXPECT_EQ(rfc.challenge, "r=" + rfc.nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  EXPECT_EQ(rfc.finish("c=biws,r=" + rfc.nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="),
            "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST(Mechanisms, ScramChecksTheNonceButAllowsForOldLibrdkafka) {  // CVE-2024-56128
  const RfcScram rfc;
  EXPECT_TRUE(rfc.finish(rfc.proved("c=biws,r=" + rfc.client_nonce + rfc.nonce)));
  for (const std::string& nonce : {rfc.client_nonce, "x" + rfc.nonce, rfc.nonce + "x", ""s})
    EXPECT_FALSE(rfc.finish(rfc.proved("c=biws,r=" + nonce))) << nonce;
  EXPECT_FALSE(rfc.finish(rfc.proved("c=eSws,r=" + rfc.nonce))) << "another header than in the first message";
}

TEST(Mechanisms, ScramsFirstMessage) {
  const auto begin = [](const std::string& message) { return ScramServer::begin(auth::Scram::sha512, message); };
  EXPECT_EQ(begin("n,a=a=2Cb=3D,n=a=2Cb=3D,r=x,other=1")->user(), "a,b=");
  EXPECT_EQ(begin("y,,n=zoë,r=x")->user(), "zoë");
  EXPECT_THAT(begin("n,,n=a,r=x,tokenauth=true").error().detail, HasSubstr("delegation tokens are not supported"));
  EXPECT_THAT(begin("n,a=b,n=a,r=x").error().detail, HasSubstr("authorization id"));
  for (const std::string& message : {""s, "n,,"s, "n,,n=a"s, "n,,n=,r=x"s, "n,,n=a=,r=x"s, "n,,m=1,n=a,r=x"s,
                                     "n,,n=a,r=x y"s, "p=tls-unique,,n=a,r=x"s, "n,,n=a,r=" + std::string(9000, 'x')})
    EXPECT_EQ(begin(message).code(), ErrorCode::malformed) << message;
}

TEST(Mechanisms, PlainHasKafkasErrors) {
  EXPECT_EQ(parse_plain("\0tim\0tanstaaftanstaaf"s)->password, "tanstaaftanstaaf");  // RFC 4616 §4
  EXPECT_EQ(parse_plain("tim\0tim\0p"s)->user, "tim");
  EXPECT_THAT(parse_plain("Ursel\0Kurt\0xipj3plmq"s).error().detail, HasSubstr("authorization id"));
  EXPECT_EQ(parse_plain("\0\0p"s).error().detail, "Authentication failed: username not specified");
  EXPECT_EQ(parse_plain("\0tim\0"s).error().detail, "Authentication failed: password not specified");
  EXPECT_EQ(parse_plain("").error().detail, "Invalid SASL/PLAIN response: expected 3 tokens, got 1");
}

TEST(Mechanisms, BearerFollowsTheRfc) {  // RFC 7628 §4.1
  const auto message = parse_bearer(
      "n,a=user@example.com,\1host=server.example.com\1port=143\1auth=Bearer "
      "vF9dft4qmTc2Nvb3RlckBhbHRhdmlzdGEuY29tCg==\1\1");
  EXPECT_EQ(message->authorization_id, "user@example.com");
  EXPECT_EQ(message->token, "vF9dft4qmTc2Nvb3RlckBhbHRhdmlzdGEuY29tCg==");
  for (const char* bad : {"", "\1", "n,,\1\1", "n,,\1auth=\1\1", "n,,\1auth=Basic x\1\1", "n,,\1auth=Bearer x\1",
                          "n,,\1auth=Bearer x\1auth=Bearer y\1\1"})
    EXPECT_FALSE(parse_bearer(bad)) << bad;
}

TEST(Mechanisms, NoDamagedProofIsAccepted) {
  const RfcScram rfc;
  const std::string right = rfc.proved("c=biws,r=" + rfc.nonce);
  SplitMix64 random(1);
  for (int round = 0; round < 3000; ++round) {
    std::string damaged = right;
    damaged.replace(random.below(right.size() - 4), random.below(3), random.below(3), ",=prcA\xff"[random.below(7)]);
    if (random.chance(1, 8)) damaged.resize(random.below(damaged.size()));
    EXPECT_EQ(rfc.finish(damaged).has_value(), damaged == right) << damaged;
  }
}

}  // namespace
}  // namespace weir::broker
