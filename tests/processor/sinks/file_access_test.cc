#include "processor/sinks/file_access.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/objects/store.h"
#include "base/text/secret_policy.h"
#include "processor/sinks/target.h"

namespace weir::processor {
namespace {

class FilesOfANode : public testing::Test {
 protected:
  FilesOfANode() {
    std::string name = "/tmp/weir-file-access-XXXXXX";
    dir = std::filesystem::canonical(::mkdtemp(name.data())).string();
    for (const char* folder : {"/secrets", "/out/deep", "/outer", "/out/log/topic-0"})
      std::filesystem::create_directories(dir + folder);
    for (const char* file : {"/secrets/token", "/private", "/out/log/meta.properties"})
      std::ofstream(dir + file) << "line\n";
    access = {dir + "/secrets/", {dir + "/absent", dir + "/out/"}};
  }
  ~FilesOfANode() override { std::filesystem::remove_all(dir); }

  static Table outside_table_of(const std::string& connector, std::map<std::string, std::string> options) {
    Table table;
    table.name = "t";
    table.outside = std::make_shared<const OutsideTable>(OutsideTable{connector, std::move(options)});
    return table;
  }
  MadeTarget target_of(const std::string& connector, std::map<std::string, std::string> options) const {
    return make_target(outside_table_of(connector, std::move(options)), access);
  }

  static Status open_source(const FileAccess& rules, const std::string& path) {
    OpenFile file;
    return rules.open_source(path, rules.closed_files(), file);
  }

  std::string dir;
  FileAccess access;
};

TEST_F(FilesOfANode, SecretsComeFromTheirFolderOnly) {
  for (const std::string& file : {std::string("token"), dir + "/secrets/token"})
    EXPECT_EQ(*access.secret_path("token-file", file), dir + "/secrets/token");
  for (const std::string& file : {dir + "/private", dir + "/secrets/../private", dir + "/secrets/..",
                                  std::string("../private"), std::string(".."), std::string("a/token")})
    EXPECT_EQ(access.secret_path("token-file", file).code(), ErrorCode::invalid_config) << file;
  EXPECT_EQ(
      FileAccess().secret_path("token-file", "/etc/weir/token").error().detail,
      "'token-file' has to name a file in the secrets folder: on every node, set the variable WEIR_SECRETS_DIR, "
      "restart, and move the file into the folder that WEIR_SECRETS_DIR names, then write 'token-file' = 'token'");
  EXPECT_FALSE(FileAccess().secret_path("token-file", "token").ok());
  access.any_secret = true;
  EXPECT_EQ(*access.secret_path("token-file", dir + "/private"), dir + "/private");
}

TEST_F(FilesOfANode, ANodeThatOthersReachGivesOnlyTheNamedFolders) {
  FileAccess reached{.serves_others = true};
  const auto verdicts = [&] {
    return std::tuple(reached.sink_folder(dir + "/outer").ok(), open_source(reached, dir + "/private").ok(),
                      reached.check_s3("s3://lake/raw").ok());
  };
  EXPECT_EQ(verdicts(), std::tuple(false, false, false));
  EXPECT_TRUE(reached.sink_folder(dir + "/outer").error().detail.contains("weir.sinks.dirs=/,s3://"));
  reached.sink_dirs = {"/", "s3://"};
  EXPECT_EQ(verdicts(), std::tuple(true, true, true));
}

TEST_F(FilesOfANode, TheStoreIsTheNodesOwn) {
  access.store = dir + "/out/deep";
  EXPECT_FALSE(access.sink_folder(dir + "/out/deep").ok());
  EXPECT_FALSE(open_source(access, dir + "/out/deep").ok());
  EXPECT_TRUE(access.sink_folder(dir + "/out").ok());
  const FileAccess with_bucket{.store = "s3://lake/tier"};
  for (const char* url : {"s3://lake/tier", "s3://lake/tier/a", "s3://lake"})
    EXPECT_FALSE(with_bucket.check_s3(url).ok()) << url;
  EXPECT_TRUE(with_bucket.check_s3("s3://lake/tiers").ok());
}

TEST_F(FilesOfANode, NoJobGetsTheNodesOwnPasswordOrKey) {
  SecretPolicy::of_process().own_files = {*FileIdentity::at(dir + "/secrets/token")};
  for (const char* option : {"token-file", "password-file", "key-file", "sslkey", "ssl.keystore.location"})
    EXPECT_FALSE(access.secret_path(option, "token").ok()) << option;
  EXPECT_TRUE(access.secret_path("ca-file", "token").ok());
  SecretPolicy::of_process() = {.serves_strangers = true};
  EXPECT_EQ(target_of("http", {{"url", "http://127.0.0.1:1"}, {"token-file", "token"}}).code(),
            ErrorCode::invalid_config);
  SecretPolicy::of_process() = {};
}

TEST_F(FilesOfANode, EveryConnectorObeysTheRuleAboutSecrets) {
  int checked = 0;
  for (const OutsideConnector& connector : outside_connectors()) {
    for (const OutsideOption& option : connector.options) {
      if (!std::string_view(option.name).ends_with("-file")) continue;
      const auto with = [&](const std::string& file) {
        return outside_table_of(connector.name, {{"url", "http://127.0.0.1:1"}, {option.name, file}});
      };
      EXPECT_EQ(make_target(with(dir + "/private"), access).code(), ErrorCode::invalid_config) << connector.name;
      EXPECT_EQ(make_target(with("missing"), access).code(), ErrorCode::not_found) << connector.name;
      EXPECT_EQ(target_setup(with("token"), access, {}).code(), ErrorCode::none) << connector.name;
      if (connector.takes_requests) {
        EXPECT_EQ(make_target(with("token"), access).code(), ErrorCode::none) << connector.name;
      }
      ++checked;
    }
  }
  EXPECT_GT(checked, 0);
}

TEST_F(FilesOfANode, AUrlOfPostgresNamesNoOtherFiles) {
  for (const std::string parameter : {"passfile=", "pass%66ile=", "service=", "sslkey="}) {
    auto target = target_of("jdbc", {{"url", "jdbc:postgresql://127.0.0.1:1/db?" + parameter + dir + "/private"}});
    EXPECT_EQ((*target)->take_over({"job/0", 1}).code(), ErrorCode::invalid_config) << parameter;
  }
}

TEST_F(FilesOfANode, ErrorsAboutUrlsShowNoPassword) {
  EXPECT_EQ(target_of("http", {{"url", "http://a:s3cret@127.0.0.1:port/"}}).error().detail.find("s3cret"),
            std::string::npos);
  auto target = target_of("jdbc", {{"url", "jdbc:postgresql://127.0.0.1:1/db?password=s3cret%zz"}});
  EXPECT_EQ((*target)->take_over({"job/0", 1}).error().detail,
            "'url' does not have the form jdbc:postgresql://HOST:PORT/DATABASE");
}

TEST_F(FilesOfANode, SinksWriteBelowTheAllowedFolders) {
  std::filesystem::create_directory_symlink(dir + "/outer", dir + "/out/exit");
  std::filesystem::create_directory_symlink(dir + "/out/deep", dir + "/entrance");
  EXPECT_EQ(*access.sink_folder(dir + "/out"), dir + "/out");
  EXPECT_EQ(*access.sink_folder(dir + "/entrance"), dir + "/out/deep");
  EXPECT_EQ(*access.sink_folder(std::filesystem::relative(dir + "/out/deep")), dir + "/out/deep");
  for (const char* path : {"", "/outer", "/out/..", "/out/exit", "/out/exit/missing", "/missing"})
    EXPECT_EQ(access.sink_folder(dir + path).code(), ErrorCode::invalid_config) << path;
  EXPECT_EQ(access.sink_folder(dir + "/out/missing").code(), ErrorCode::connection_failed);
  EXPECT_FALSE(access.sink_folder(dir + "/out/missing/../exit").ok());
  EXPECT_TRUE(FileAccess().sink_folder(dir + "/outer").ok());
}

TEST_F(FilesOfANode, FoldersOfTheSystemAreNotRead) {
  for (const std::string folder : {"/etc", "/proc", "/sys", "/dev", "/run"})
    for (const std::string& path : {folder + "/weir-absent.csv", "/usr/.." + folder + "/weir-absent.csv"})
      EXPECT_NE(open_source({.on_node = false}, path).error().detail.find("a folder of the system"), std::string::npos)
          << path;
}

TEST_F(FilesOfANode, PartFilesStayOutOfSettingsAndSecrets) {
  const FileAccess rules{.secrets_dir = dir + "/out"};
  EXPECT_EQ(rules.part_folder("/usr/../etc/weir-absent").code(), ErrorCode::invalid_config);
  EXPECT_EQ(rules.part_folder(dir + "/out/new").code(), ErrorCode::invalid_config);
  EXPECT_TRUE(rules.part_folder(dir + "/outer").ok());
}

TEST_F(FilesOfANode, SinksLeaveSettingsAndSecretsAlone) {
  PrivateFiles settings;
  access = {.secrets_dir = dir + "/secrets", .private_files = &settings};
  const auto start = [&](const std::string& folder) {
    return (*target_of("filesystem", {{"path", dir + folder}}))->take_over({"job/0", 1}).code();
  };
  EXPECT_EQ(start("/secrets"), ErrorCode::invalid_config);
  std::ofstream(dir + "/outer/t.jsonl") << "line\n";
  settings.add(dir + "/outer/t.jsonl");
  EXPECT_EQ(start("/outer"), ErrorCode::invalid_config);
  EXPECT_EQ(objects::make_folder_store(dir + "/outer", access.confinement())->touch(0, "t.jsonl").code(),
            ErrorCode::invalid_config);
  EXPECT_EQ(start("/out/deep"), ErrorCode::none);

  settings.add_pattern(dir + "/outer/*.yml");
  const auto parts = objects::make_folder_store(dir + "/outer", access.confinement());
  objects::Draft draft{".draft", "part-0.yml"};
  ASSERT_TRUE(parts->append(draft, "scrape_configs: []").ok());
  EXPECT_EQ(parts->publish(0, draft).code(), ErrorCode::invalid_config);
  draft.name = "part-0.csv";
  EXPECT_TRUE(parts->publish(0, draft).ok());
}

TEST_F(FilesOfANode, SinksNeverWriteInALogDirectory) {
  std::filesystem::create_directory_symlink(dir + "/out/log/topic-0", dir + "/out/alias");
  for (const FileAccess& rules : {access, FileAccess{.any_secret = true}})
    for (const char* path : {"/out/log", "/out/log/topic-0", "/out/log/missing", "/out/alias"})
      EXPECT_EQ(rules.sink_folder(dir + path).code(), ErrorCode::invalid_config) << path;
  std::filesystem::create_directory(dir + "/out/meta.properties");  // as any job can
  EXPECT_TRUE(access.sink_folder(dir + "/out").ok());
}

TEST_F(FilesOfANode, OnlyAnExistingFolderForSinksIsOpenInALogDirectory) {
  const std::string log = dir + "/out/log";
  EXPECT_EQ(access.part_folder(log + "/sinks/new").code(), ErrorCode::invalid_config);
  for (const char* folder : {"/sinks/deep", "/sinks/other", "/sinks-0", "/topic-0/sinks"})
    std::filesystem::create_directories(log + folder);
  std::filesystem::create_directory_symlink(log + "/topic-0", log + "/sinks/exit");
  std::ofstream(log + "/sinks/other/meta.properties") << "line\n";
  for (const FileAccess& rules : {access, FileAccess{.on_node = false}}) {
    for (const char* path : {"/sinks", "/sinks/deep"})
      EXPECT_TRUE(rules.part_folder(log + path).ok() && open_source(rules, log + path).ok()) << path;
    for (const char* path : {"/sinks/..", "/sinks/exit", "/sinks/other", "/sinks-0", "/topic-0/sinks"}) {
      EXPECT_EQ(rules.part_folder(log + path).code(), ErrorCode::invalid_config) << path;
      EXPECT_EQ(open_source(rules, log + path).code(), ErrorCode::invalid_config) << path;
    }
  }
}

}  // namespace
}  // namespace weir::processor
