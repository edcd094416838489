#include "base/auth/jaas.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "base/config/listener_settings.h"
#include "base/util/rng.h"

namespace weir::auth {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

const std::string kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const std::string kScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";

config::Values options_in(const std::string& text) { return parse_jaas(text).value().at(0).options; }

TEST(Jaas, ReadsWhatPeopleWrite) {
  const config::Values expected{{"username", "admin"}, {"password", "a-b_1"}};
  for (const char* text :
       {R"(M required username="admin" password="a-b_1";)", "M REQUIRED username='admin' password='a-b_1' ;",
        "M optional username=admin password=a-b_1;",
        "M required \\\n  username = \"admin\" \\ password=\"a-b_1\"\\\n;\n",
        "/* a */ M required // username=\"x\"\n username=\"admin\"password=\"a-b_1\"; // end",
        R"(M required username="x" password="x" username="admin" password="a-b_1";)"})
    EXPECT_EQ(options_in(text), expected) << text;
  EXPECT_EQ(options_in("M required user_a.b@c=http://h/p?q=1;"), (config::Values{{"user_a.b@c", "http://h/p?q=1"}}));
  EXPECT_TRUE(parse_jaas(" // nothing").value().empty());
}

TEST(Jaas, QuotedTextHasJavasEscapes) {
  EXPECT_EQ(options_in(R"(M required p="a\"b\\c\td\101\q'; // /*";)").at("p"), "a\"b\\c\tdAq'; // /*");
}

TEST(Jaas, ErrorsNameThePlaceAndNoText) {
  for (const char* text : {R"(M required password="s3cret")", R"(M required password="s3cret;)",
                           R"(M password="s3cret";)", R"(M required password="a"s3cret";)",
                           R"(M required password= user="s3cret";)", "s3cret", "M required password=“s3cret”;"}) {
    const auto parsed = parse_jaas(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().detail, HasSubstr("is expected at line 1, column"));
    EXPECT_THAT(parsed.error().detail, Not(HasSubstr("s3cret")));
  }
}

TEST(Jaas, AnyModulesAreWrittenAndReadAgainAndDamageIsSurvived) {
  SplitMix64 random(1);
  const auto any_text = [&] {
    constexpr std::string_view kSigns("ab07n \"'\\\n\r\t;={}/*\xc3\0", 20);
    std::string text;
    for (auto n = random.below(8); n > 0; --n) text += kSigns[random.below(kSigns.size())];
    return text;
  };
  for (int round = 0; round < 2000; ++round) {
    LoginModules modules(1 + random.below(3));
    for (LoginModule& entry : modules) {
      entry.name = any_text();
      for (auto n = random.below(4); n > 0; --n) entry.options[any_text()] = any_text();
    }
    std::string text = jaas_text(modules);
    ASSERT_EQ(parse_jaas(text).value(), modules) << text;
    ASSERT_EQ(parse_jaas_file("A {" + text + "};").value().at("A"), modules) << text;
    text.replace(random.below(text.size()), random.below(4), any_text());
    if (const auto damaged = parse_jaas(text)) {
      ASSERT_EQ(parse_jaas(jaas_text(*damaged)).value(), *damaged) << text;
    }
  }
}

TEST(Jaas, AMechanismGetsItsModuleOrBorrowsALogin) {
  const std::string plain = kPlainModule + " required username=a password=b user_c=d;";
  const std::string scram = kScramModule + " required username=e password=f;";
  EXPECT_EQ(jaas_options(plain + scram, "SCRAM-SHA-512").value(), options_in(scram));
  EXPECT_EQ(jaas_options(scram + plain, "PLAIN").value(), options_in(plain));
  EXPECT_EQ(jaas_options(plain, "SCRAM-SHA-256").value(), (config::Values{{"username", "a"}, {"password", "b"}}));
}

TEST(Jaas, KerberosDelegationTokensAndOtherModulesAreRefused) {
  const auto refusal = [](const std::string& text) { return jaas_options(text, "PLAIN").error().detail; };
  EXPECT_THAT(refusal("com.sun.security.auth.module.Krb5LoginModule required;"),
              HasSubstr("Kerberos is not supported"));
  EXPECT_THAT(refusal(kScramModule + " required tokenauth=true;"), HasSubstr("delegation tokens"));
  EXPECT_THAT(refusal("com.example.Ldap required;"), HasSubstr("cannot load this login module"));
}

TEST(Jaas, AFileRanksBelowTheSettingOfAMechanism) {
  const std::string path = ::testing::TempDir() + "weir-jaas-" + std::to_string(::getpid());
  const std::string java_options = "-Xmx1g -Djava.security.auth.login.config=" + path + " -Da=b";
  config::Warnings warnings;
  auto config = config::make_broker_config({}, warnings).value();
  EXPECT_TRUE(add_jaas_file(java_options, config)) << "without SASL, the file is not needed";
  config.set["sasl.enabled.mechanisms"] = "PLAIN";
  config.set["listener.name.own.plain.sasl.jaas.config"] = kPlainModule + " required user_a=setting;";
  EXPECT_THAT(add_jaas_file(java_options, config).error().detail, HasSubstr(path));

  std::ofstream(path) << "KafkaServer {\n"
                      << kPlainModule << " required\n user_a=\"node\";\n"
                      << kScramModule
                      << " required;\n};\nClient {};\nServer { org.apache.zookeeper.Digest required; };\n"
                      << "sasl_ssl.KafkaServer { " << kPlainModule << " required user_a=\"listener\"; };";
  ASSERT_TRUE(add_jaas_file(java_options, config));
  const auto password_on = [&](const char* listener) {
    return jaas_options(config::listener_settings(config, listener, "PLAIN")["sasl.jaas.config"], "PLAIN")
        ->at("user_a");
  };
  EXPECT_EQ(password_on("OTHER"), "node");
  EXPECT_EQ(password_on("SASL_SSL"), "listener");
  EXPECT_EQ(password_on("OWN"), "setting");

  std::ofstream(path) << "KafkaServer { " << kPlainModule << " required user_a=\"${secret}\"; };";
  EXPECT_THAT(add_jaas_file(java_options, config).error().detail, HasSubstr("are not replaced"));
  std::remove(path.c_str());
}

}  // namespace
}  // namespace weir::auth
