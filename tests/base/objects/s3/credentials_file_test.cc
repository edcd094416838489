#include "base/objects/s3/credentials_file.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/base/text/damaged.h"

namespace weir::s3 {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

/// The keys of the profile `lake`, or the error.
std::string lake_keys(const std::string& bytes) {
  const auto keys = parse_profile({"FILE", "lake"}, bytes);
  return keys ? keys->id + " " + keys->secret + " " + keys->token : keys.error().detail;
}

const std::string kLake = "[lake]\naws_access_key_id = id\naws_secret_access_key = s/+#;\naws_session_token = t==\n";

TEST(CredentialsFile, IsReadAsPeopleSaveIt) {
  std::string utf16 = "\xFF\xFE";
  for (const char c : kLake) utf16 += {c, '\0'};
  const std::string commented =
      "# caf\xE9\n[ lake ] ; ours\n\n  AWS_ACCESS_KEY_ID\t= id # new\n;aws_access_key_id = old\n"
      "  aws_secret_access_key = \"s/+#;\" \n  aws_security_token: 't=='\n  s3 =\n    addressing_style = path\n";
  for (const std::string& bytes : std::vector<std::string>{
           kLake, utf16,
           "\xEF\xBB\xBF[lake]\r\naws_access_key_id=id\r\naws_secret_access_key=s/+#;\r\naws_session_token=t==",
           commented, "[default]\nno setting\nrole_arn = r\n" + kLake + "[lake2]\naws_access_key_id = other\n",
           "[lake]\naws_access_key_id = old\n[other]\n" + kLake})
    EXPECT_EQ(lake_keys(bytes), "id s/+#; t==") << bytes;
  EXPECT_EQ(lake_keys("[default]\naws_session_token=t\n[lake]\naws_access_key_id=i\naws_secret_access_key=s"), "i s ");
}

TEST(CredentialsFile, AnIndentedLineContinuesTheSettingAboveIt) {
  for (const char* more :
       {"note = first line\n  second line\n\n\tthird: line\n", "s3 =\n  role_arn = r\n",
        "s3 =\n  aws_access_key_id = nested\n", "credential_process = get-keys\n  # why\n  --profile lake\n"})
    EXPECT_EQ(lake_keys(kLake + more), "id s/+#; t==") << more;
  EXPECT_EQ(lake_keys("[lake]\naws_access_key_id = i\n  output = json\n  aws_secret_access_key = s"), "i s ");
  for (const char* rest : {"  SECRET", "  SECRET=", "  SECRET=="})
    EXPECT_THAT(lake_keys(kLake + rest), AllOf(HasSubstr("on one line"), Not(HasSubstr("SECRET"))));
}

TEST(CredentialsFile, HasARegionThatNoNestedSettingReplaces) {
  const std::string file = testing::TempDir() + "weir-credentials-" + std::to_string(::getpid());
  std::ofstream(file) << "[lake]\nregion = eu-west-1\ns3 =\n  region = other\n[bare]\n";
  EXPECT_EQ(read_region({file, "lake"}), "eu-west-1");
  EXPECT_EQ(read_region({file, "bare"}) + read_region({file, "absent"}), "");
  std::filesystem::remove(file);
  EXPECT_EQ(read_region({file, "lake"}), "");
}

TEST(CredentialsFile, MistakesAreNamedButNotQuoted) {
  for (const auto& [bytes, said] : std::vector<std::pair<std::string, std::string>>{
           {"", "no section [lake]"},
           {"[profile lake]\naws_access_key_id = SECRET\naws_secret_access_key = SECRET", "no section [lake]"},
           {"[lake]\naws_access_key_id = SECRET\naws_secret_access_key =", "needs aws_access_key_id and"},
           {"[lake]\ncredential_process = SECRET", "export-credentials"},
           {kLake + "role_arn = SECRET", "names a role"},
           {kLake + "aws_secret_access_key SECRET", "line 5 of FILE"},
           {kLake + "[other\naws_secret_access_key = SECRET", "line 5 of FILE"}})
    EXPECT_THAT(lake_keys(bytes), AllOf(HasSubstr(said), Not(HasSubstr("SECRET"))));
}

TEST(CredentialsFile, DamageGivesKeysOrAnErrorWithoutThem) {
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    const auto keys = parse_profile({"FILE", "lake"}, damaged_or_swollen(kLake, random));
    ASSERT_TRUE(keys ? !keys->id.empty() && !keys->secret.empty()
                     : keys.error().detail.find("s/+") == std::string::npos)
        << round;
  }
}

}  // namespace
}  // namespace weir::s3
