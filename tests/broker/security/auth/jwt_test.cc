#include "broker/security/auth/jwt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/auth/scram.h"
#include "base/util/rng.h"
#include "tests/base/text/damaged.h"
#include "tests/broker/security/auth/signer.h"

namespace weir::broker {
namespace {

using ::testing::HasSubstr;

const std::string kSomeClaims = R"({"sub":"alice"})";

std::string refusal_of_token(const std::string& jwks, const std::string& token) {
  const auto claims = KeySet::parse(jwks).value().verify(token);
  return claims ? "" : claims.error().detail;
}

TEST(Jwt, VerifiesTheExampleOfTheRfc) {  // RFC 7515 §A.3
  const auto keys = KeySet::parse(
      R"({"keys":[{"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
                                               "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]})");
  const auto claims = keys->verify(
      "eyJhbGciOiJFUzI1NiJ9."
      "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ."
      "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q");
  const Bearer bearer = check_claims(claims.value(), {.user_claim = "iss"}, 1'300'000'000'000).value();
  EXPECT_EQ(bearer.user, "joe");
  EXPECT_EQ(bearer.expires_ms, 1'300'819'380'000);
}

TEST(Jwt, EachAlgorithmIsVerifiedAndNoDamagedTokenHasOtherClaims) {
  SplitMix64 random(1);
  for (const char* algorithm : {"RS256", "RS512", "PS256", "PS384", "ES256", "ES384", "ES512"}) {
    const Signer signer(algorithm, "k");
    const KeySet keys = KeySet::parse(signer.jwks()).value();
    const std::string token = signer.token(kSomeClaims);
    EXPECT_EQ(keys.verify(token).value(), kSomeClaims) << algorithm;
    for (int round = 0; round < 150; ++round) {
      std::string damaged = token;
      const size_t at = random.below(token.size() - 2);  // the last character has bits that mean nothing
      damaged.replace(at, random.below(3), random.below(3), "Aa0-_.=e"[random.below(8)]);
      if (random.chance(1, 8)) damaged.resize(at);
      if (damaged.starts_with(token.substr(0, token.size() - 1))) continue;
      EXPECT_FALSE(keys.verify(damaged)) << damaged;
    }
  }
}

TEST(Jwt, ForgedTokensAreRefused) {
  const Signer signer("RS256", "k");
  const std::string jwks = signer.jwks();
  const auto without_signature = [](const std::string& header) {
    return auth::base64url_of(header) + '.' + auth::base64url_of(kSomeClaims);
  };
  EXPECT_EQ(refusal_of_token(jwks, without_signature(R"({"alg":"none","kid":"k"})") + '.'), "it is not signed");
  EXPECT_EQ(refusal_of_token(jwks, without_signature(R"({"alg":"RS256","kid":"k"})") + '.'), "it is not signed");
  // The public key as the secret of an HMAC.
  const std::string text = without_signature(R"({"alg":"HS256","kid":"k"})");
  EXPECT_THAT(
      refusal_of_token(jwks, text + '.' + auth::base64url_of(auth::scram_hmac(auth::Scram::sha256, jwks, text))),
      HasSubstr("its algorithm"));
  for (const char* header : {R"({"alg":"RS256","kid":"k","alg":"none"})", R"({"alg":"ES256","kid":"k"})",
                             R"({"alg":"RS256","kid":"k","crit":["b64"]})", R"({"kid":"k"})", R"({"alg":1})", "[]"})
    EXPECT_NE(refusal_of_token(jwks, signer.token(kSomeClaims, header)), "") << header;
  // A key that the token brings along is not trusted.
  const Signer foreign("RS256", "k");
  EXPECT_EQ(
      refusal_of_token(jwks, foreign.token(kSomeClaims, R"({"alg":"RS256","kid":"k","jwk":)" + foreign.jwk() + "}")),
      "its signature is wrong");
}

TEST(Jwt, OnlyKeysForSignaturesCountAndAnUnknownOneIsToldApart) {
  const Signer signer("ES256", "k"), other("ES256", "other");
  EXPECT_TRUE(KeySet::parse(signer.jwks(R"(,"use":"enc")"))->empty());
  EXPECT_TRUE(KeySet::parse(signer.jwks(R"(,"alg":"ES384")"))->empty());
  EXPECT_TRUE(KeySet::parse(Signer("RS256", "short", 1024).jwks())->empty());
  EXPECT_TRUE(
      KeySet::parse(R"({"keys":[{"kty":"oct","k":"AAAA"},{"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"}]})")->empty());
  EXPECT_FALSE(KeySet::parse(signer.jwk()));
  EXPECT_EQ(KeySet::parse(other.jwks())->verify(signer.token(kSomeClaims)).code(), ErrorCode::not_found);
  const std::string both = R"({"keys":[)" + other.jwk() + "," + signer.jwk() + "]}";
  EXPECT_EQ(refusal_of_token(both, signer.token(kSomeClaims, R"({"alg":"ES256"})")), "");
}

TEST(Jwt, ClaimsAreChecked) {
  ClaimRules rules{.issuer = "i", .audiences = {"a", "b"}, .skew_ms = 30'000};
  const auto refusal = [&](const std::string& claims) {  // If two members have one name, the first counts.
    const auto bearer = check_claims("{" + claims + R"("iss":"i","aud":"a","sub":"alice","exp":2000})", rules,
                                     1'000'000);
    return bearer ? "" : bearer.error().detail;
  };
  for (const char* fine : {"", R"("aud":["x","b"],)", R"("exp":970.5,)", R"("nbf":1030,)", R"("exp":1e300,)"})
    EXPECT_EQ(refusal(fine), "") << fine;
  EXPECT_EQ(refusal(R"("exp":970,)"), "it has expired");
  EXPECT_EQ(refusal(R"("exp":995,"iat":1000,)"), "it has expired") << "no clock explains that";
  EXPECT_THAT(refusal(R"("exp":null,)"), HasSubstr("no expiry"));
  EXPECT_THAT(refusal(R"("exp":"2000",)"), HasSubstr("cannot be read"));
  EXPECT_THAT(refusal(R"("nbf":1031,)"), HasSubstr("not valid yet"));
  for (const char* claim : {R"("iss":"i/",)", R"("iss":null,)"}) EXPECT_THAT(refusal(claim), HasSubstr("issuer"));
  for (const char* claim : {R"("aud":"ab",)", R"("aud":[],)", R"("aud":null,)", R"("aud":7,)"})
    EXPECT_THAT(refusal(claim), HasSubstr("audience"));
  for (const char* claim : {R"("sub":" ",)", R"("sub":7,)"}) EXPECT_THAT(refusal(claim), HasSubstr("claim sub"));
  rules = {.scopes = {"kafka"}};
  EXPECT_THAT(refusal(R"("scope":"kafka",)"), HasSubstr("audience")) << "a token for somebody else";
  EXPECT_EQ(refusal(R"("aud":null,"scope":"a kafka",)"), "");
  EXPECT_EQ(refusal(R"("aud":null,"scope":["kafka"],)"), "");
  EXPECT_THAT(refusal(R"("aud":null,"scope":"kafkas",)"), HasSubstr("scope"));
}

TEST(Jwt, NoDamagedKeySetVerifiesTheTokenOfAnotherKey) {
  const Signer signer("ES256", "k"), other("ES256", "k");
  const std::string jwks = signer.jwks(), token = other.token(kSomeClaims);
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    const auto keys = KeySet::parse(damaged_or_swollen(jwks, random));
    ASSERT_FALSE(keys && keys->verify(token)) << round;
  }
  EXPECT_EQ(KeySet::parse(R"({"keys":[)" + copies_of("{},", 100'000) + "{}]}").code(), ErrorCode::limit_reached);
}

}  // namespace
}  // namespace weir::broker
