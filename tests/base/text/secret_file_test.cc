#include "base/text/secret_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace weir {
namespace {

/// The secret, or what is wrong with its file.
std::string secret_in(const std::string& contents) {
  const std::string path = ::testing::TempDir() + "weir-secret-" + std::to_string(::getpid());
  std::ofstream(path) << contents;
  const auto secret = read_secret_file(path);
  std::filesystem::remove(path);
  return secret ? *secret : secret.error().detail;
}

TEST(SecretFile, IsTheSameHoweverItWasSaved) {
  for (const char* saved : {"to ken", "to ken\n", "to ken\r\n", "\xef\xbb\xbfto ken\r\nmore\r\n"})
    EXPECT_EQ(secret_in(saved), "to ken");
}

TEST(SecretFile, NamesWhatIsWrongWithIt) {
  EXPECT_TRUE(secret_in("").starts_with("is empty"));
  EXPECT_EQ(secret_in(std::string("\xff\xfet\0", 4)), "t");
  EXPECT_EQ(read_secret_file("/no/such/file").error().detail, "cannot be read on this node");
  EXPECT_EQ(read_secret_file("/").error().detail, "cannot be read on this node");
}

}  // namespace
}  // namespace weir
