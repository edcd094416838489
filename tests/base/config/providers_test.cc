#include "base/config/providers.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/config/config.h"

namespace weir::config {
namespace {

class Placeholders : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(dir_.data()), nullptr);
    std::ofstream(dir_ + "/node.properties") << "id=7\nrack = z\\u00fc\n";
    std::ofstream(dir_ + "/token") << "s3cret\n";
    ::setenv("WEIR_TEST_HOST", "node7", 1);
    ::setenv("WEIR_TEST_TEXT", "${env:WEIR_TEST_HOST}", 1);
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }

  std::string resolved(const std::string& value) const {
    const auto text = resolve_placeholders(value, settings_);
    return text ? *text : "refused: " + text.error().detail;
  }
  void expect_refusal(const std::string& value, const std::string& reason) const {
    const std::string text = resolved(value);
    EXPECT_TRUE(text.starts_with("refused: " + value) && text.find(reason) != std::string::npos) << text;
  }

  std::string dir_ = testing::TempDir() + "providers-XXXXXX";
  Values settings_{{"config.providers", "env, file,dir,vault"},
                   {"config.providers.env.class", "org.apache.kafka.common.config.provider.EnvVarConfigProvider"},
                   {"config.providers.file.class", "org.apache.kafka.common.config.provider.FileConfigProvider"},
                   {"config.providers.dir.class", "org.apache.kafka.common.config.provider.DirectoryConfigProvider"},
                   {"config.providers.vault.class", "org.example.Vault"}};
};

TEST_F(Placeholders, AreReplacedBeforeValuesAreChecked) {
  settings_["node.id"] = "${file:" + dir_ + "/node.properties:id}";
  settings_["broker.rack"] = "${file:" + dir_ + "/node.properties:rack}-${env:WEIR_TEST_HOST}";
  settings_["advertised.listeners"] = "PLAINTEXT://${env:WEIR_TEST_HOST}:9092";
  settings_["weir.http.token"] = "${dir:" + dir_ + ":token}";
  Warnings warnings;
  const auto config = make_broker_config(settings_, warnings);
  ASSERT_TRUE(config.ok()) << config.error().message();
  EXPECT_EQ(config->node_id, 7);
  EXPECT_EQ(config->broker_rack, "zü-node7");
  EXPECT_EQ(config->advertised_listeners, List{"PLAINTEXT://node7:9092"});
  EXPECT_EQ(config->weir_http_token, "s3cret");
  EXPECT_EQ(config->set.at("node.id"), "7");
  EXPECT_TRUE(warnings.empty());
}

TEST_F(Placeholders, OtherTextStays) {
  for (const char* text : {"", "$", "${", "a}${b:c", "${HOME}"}) EXPECT_EQ(resolved(text), text);
  EXPECT_EQ(resolved("${env:WEIR_TEST_TEXT}"), "${env:WEIR_TEST_HOST}");
}

TEST_F(Placeholders, WhatCannotBeResolvedIsRefused) {
  expect_refusal("${env:WEIR_TEST_UNSET}", "is not set");
  expect_refusal("${env:WEIR_TEST_HOST:-x}", "no path or default");
  expect_refusal("${other:X}", "config.providers.other.class=");
  expect_refusal("${vault:a:b}", "the only providers are");
  expect_refusal("${file:id}", "the path is missing");
  expect_refusal("${file:" + dir_ + "/none:id}", "No such file");
  expect_refusal("${file:" + dir_ + "/node.properties:none}", "has no key none");
  expect_refusal("${dir:" + dir_ + ":../token}", "not the name of a file");
  Warnings warnings;
  EXPECT_TRUE(make_broker_config({{"log.dirs", "${env:WEIR_TEST_HOST}"}}, warnings)
                  .error()
                  .detail.starts_with("log.dirs: ${env:WEIR_TEST_HOST} cannot be resolved: no provider env"));
  EXPECT_TRUE(make_broker_config({{"ssl.key.password", "${vault:a:b}"}}, warnings).ok()) << "it has no effect";
}

TEST_F(Placeholders, TheProvidersRestrictionsHold) {
  settings_["config.providers.env.param.allowlist.pattern"] = "WEIR_TEST_H.*";
  EXPECT_EQ(resolved("${env:WEIR_TEST_HOST}"), "node7");
  expect_refusal("${env:WEIR_TEST_TEXT}", "allowlist.pattern");
  std::filesystem::create_directory(dir_ + "/inner");
  settings_["config.providers.dir.param.allowed.paths"] = dir_ + "/inner," + dir_.substr(0, dir_.size() - 1);
  expect_refusal("${dir:" + dir_ + "/inner/..:token}", "allowed.paths");
  settings_["config.providers.dir.param.allowed.paths"] = dir_;
  EXPECT_EQ(resolved("${dir:" + dir_ + ":token}"), "s3cret\n");
}

}  // namespace
}  // namespace weir::config
