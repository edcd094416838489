#include "tools/weir/container_mounts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace weir::main {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr const char* kImageVolume = "/var/lib/kafka/data";

Mount anonymous_volume() { return {kImageVolume, "/docker/volumes/" + std::string(64, 'e') + "/_data", "ext4"}; }
Mount named_volume(const char* path) { return {path, "/docker/volumes/kept/_data", "ext4"}; }

std::string warning_with(std::vector<Mount> mounts, const std::string& log_dir = kImageVolume) {
  mounts.push_back({"/", "/", "overlay"});
  mounts.push_back({"/etc/hosts", "/docker/containers/1/hosts", "ext4"});
  return lost_records_warning(mounts, log_dir);
}

TEST(ContainerMounts, AreReadWithAndWithoutOptionalFields) {
  const std::vector<Mount> mounts = parse_mounts(
      "61 40 0:35 / / rw,relatime - overlay overlay rw,lowerdir=/a\n"
      "62 61 8:1 /srv/a /my\\040data rw shared:1 master:2 - ext4 /dev/sda1 rw\n");
  ASSERT_EQ(mounts.size(), 2U);
  EXPECT_EQ(mounts[0].type, "overlay");
  EXPECT_EQ(mounts[1].origin, "/srv/a");
  EXPECT_EQ(mounts[1].path, "/my data");
  EXPECT_EQ(mounts[1].type, "ext4");
}

TEST(ContainerMounts, ANewLogIsRefusedBesideAVolumeThatIsMeantForIt) {
  const Mount root{"/", "/", "overlay"};
  const Status missed = check_mounts({root, named_volume("/var/lib/kafka"), anonymous_volume()}, kImageVolume);
  ASSERT_FALSE(missed.ok());
  EXPECT_THAT(missed.error().detail, HasSubstr("Mount that volume at /var/lib/kafka/data"));
  EXPECT_TRUE(check_mounts({root, named_volume(kImageVolume)}, kImageVolume).ok());
  EXPECT_TRUE(check_mounts({root, anonymous_volume()}, kImageVolume).ok());
  EXPECT_TRUE(check_mounts({root, anonymous_volume(), named_volume("/exports")}, kImageVolume).ok());
}

TEST(ContainerMounts, AThrowAwayContainerGetsNoWarning) {
  EXPECT_EQ(warning_with({}), "");
  EXPECT_EQ(warning_with({anonymous_volume()}), "");
  EXPECT_EQ(warning_with({anonymous_volume()}, "/tmp/kraft-combined-logs"), "");
  EXPECT_EQ(warning_with({anonymous_volume(), named_volume("/scripts")}), "");
  EXPECT_EQ(lost_records_warning({}, kImageVolume), "");
}

TEST(ContainerMounts, RecordsInTheUsersVolumeGetNoWarning) {
  EXPECT_EQ(warning_with({named_volume(kImageVolume)}, "/var/lib/kafka/data/log"), "");
  EXPECT_EQ(warning_with({anonymous_volume(), named_volume("/bitnami/kafka")}, "/bitnami/kafka/data"), "");
  EXPECT_EQ(warning_with({anonymous_volume(), named_volume("/var/lib/kafka")}, "/var/lib/kafka/data-1"), "");
  EXPECT_EQ(warning_with({{"/var/lib/kafka", "/srv/a", "ext4"}, named_volume(kImageVolume)}), "");
  EXPECT_EQ(warning_with({{"/var/lib/kafka", "/srv/a", "ext4"}, {kImageVolume, "/srv/a/data", "ext4"}}), "");
  EXPECT_EQ(warning_with({{"/backups", "/srv/a", "ext4", true}, {kImageVolume, "/srv/b", "ext4"}}), "");
}

TEST(ContainerMounts, AVolumeThatMissesTheLogDirectoryIsNamed) {
  for (const char* path : {"/var/lib/kafka", "/bitnami/kafka", "/kafka", "/tmp/kraft-combined-logs"}) {
    EXPECT_THAT(warning_with({named_volume(path), anonymous_volume()}),
                AllOf(HasSubstr("anonymous volume"), HasSubstr(std::string("the mount at ") + path)));
    EXPECT_THAT(warning_with({named_volume(path), {kImageVolume, "/engine/mounts/7", "xfs"}}),
                HasSubstr("move your mount to /var/lib/kafka/data"));
  }
  EXPECT_THAT(warning_with({{"/data", "/srv/a", "ext4", true}, anonymous_volume()}), HasSubstr("the mount at /data"));
  EXPECT_THAT(warning_with({named_volume(kImageVolume)}, "/var/lib/kafka/data-1"), HasSubstr("container's own files"));
}

TEST(ContainerMounts, RecordsInMemoryGetAWarning) {
  EXPECT_THAT(warning_with({{kImageVolume, "/", "tmpfs"}}), HasSubstr("tmpfs"));
  EXPECT_THAT(warning_with({anonymous_volume(), {"/tmp", "/", "tmpfs"}}, "/tmp/logs"), HasSubstr("tmpfs"));
}

}  // namespace
}  // namespace weir::main
