#include "log/set/file_remover.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/base/io/backend.h"

namespace weir::log {
namespace {

namespace files = std::filesystem;
constexpr off_t kFileBytes = 4 << 20;

class FileRemoval : public ::testing::Test {
 protected:
  std::string make(const std::string& name) {
    const std::string path = dir_ + "/" + name;
    files::create_directories(files::path(path).parent_path());
    std::ofstream(path).close();
    files::resize_file(path, kFileBytes);
    return path;
  }
  /// A descriptor that shows the file's size without having it open for reading or writing.
  static int watch(const std::string& path) { return ::open(path.c_str(), O_PATH); }
  static off_t size_of(int fd) {
    struct stat st {};
    EXPECT_EQ(::fstat(fd, &st), 0);
    return st.st_size;
  }

  std::unique_ptr<io::Backend> backend_ = io::make_backend("posix");
  std::string dir_ = backend_->dir();
  DiskScheduler scheduler_{backend_->runtime(), {[] { return false; }, [] {}}};
  io::FileWork files_{backend_->runtime().disk()};
  FileRemover remover_{backend_->runtime(), files_, scheduler_, [] { return false; }};
};

TEST_F(FileRemoval, OneTickDeletesAllDirectoriesHoweverManyFilesTheyHave) {
  for (int i = 0; i < 100; ++i) make("a/" + std::to_string(i));
  make("b/0");
  remover_.remove_directory(dir_ + "/a");
  remover_.remove_directory(dir_ + "/b");
  remover_.tick();
  EXPECT_TRUE(backend_->run_until([&] { return files::is_empty(dir_); }));
}

TEST_F(FileRemoval, ALargeFileShrinksInStepsButNotOneThatSomebodyStillHas) {
  const std::string stays = make("stays"), linked = make("linked"), open = make("open"), alone = make("alone");
  files::create_hard_link(linked, dir_ + "/backup");
  const int reader = ::open(open.c_str(), O_RDONLY), watcher = watch(alone);
  remover_.free_gradually(dir_, {"stays", "linked", "open", "alone"});
  bool are_held = false;
  files_.when_idle([&] { are_held = true; });
  ASSERT_TRUE(backend_->run_until([&] { return are_held; }));
  for (const std::string& path : {linked, open, alone}) files::remove(path);
  ASSERT_TRUE(backend_->run_until([&] { return size_of(watcher) < kFileBytes; }));
  EXPECT_GT(size_of(watcher), 0);
  EXPECT_EQ(files::file_size(stays), kFileBytes);
  EXPECT_EQ(files::file_size(dir_ + "/backup"), kFileBytes);
  EXPECT_EQ(size_of(reader), kFileBytes);
  ::close(reader);
  ::close(watcher);
}

}  // namespace
}  // namespace weir::log
