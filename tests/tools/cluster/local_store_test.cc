#include "tools/cluster/local_store.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace weir::cluster {
namespace {

TEST(LocalStore, ComesBackWithTheObjectsThatWereWrittenMeanwhile) {
  const std::string dir = testing::TempDir() + "weir-store-" + std::to_string(::getpid());
  const std::filesystem::path store = store_folder(dir);
  const auto upload = [&](const char* name) {
    std::filesystem::create_directories(store / "tier");
    std::ofstream(store / "tier" / name) << name;
  };
  upload("early");
  ASSERT_TRUE(hide_store(dir).ok());
  EXPECT_FALSE(std::filesystem::exists(store));
  upload("late");
  EXPECT_TRUE(put_store_back(dir).ok());
  EXPECT_TRUE(put_store_back(dir).ok());
  EXPECT_TRUE(std::filesystem::exists(store / "tier/early"));
  EXPECT_TRUE(std::filesystem::exists(store / "tier/late"));
  std::filesystem::remove_all(dir);
}

}  // namespace
}  // namespace weir::cluster
