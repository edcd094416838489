#include "tools/weir/exposed_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "base/auth/token_text.h"
#include "base/config/environment.h"
#include "base/objects/s3/place.h"
#include "base/text/diag.h"
#include "base/text/saved_text.h"
#include "tools/cluster/local_security.h"

namespace weir::main {

void close_log_dir(const std::string& log_dir) {
  namespace fs = std::filesystem;
  const auto close_to_others = [](const fs::path& path) {
    std::error_code failed;
    if ((fs::status(path, failed).permissions() & fs::perms::others_all) != fs::perms::none)
      fs::permissions(path, fs::perms::others_all, fs::perm_options::remove, failed);
    return !failed;
  };
  (void)cluster::make_private_log_dir(log_dir);  // whoever uses the directory reports a failure
  if (close_to_others(log_dir)) return;
  close_new_files();
  std::error_code failed;
  for (fs::directory_iterator entry(log_dir, failed), end; !failed && entry != end; entry.increment(failed))
    close_to_others(entry->path());
}

void close_new_files() { ::umask(::umask(S_IRWXO) | S_IRWXO); }

void warn_if_others_read_secrets(const config::BrokerConfig& config) {
  const auto is_exposed = [](const std::string& path) {
    struct stat found {};
    return ::stat(path.c_str(), &found) == 0 && S_ISREG(found.st_mode) && (found.st_mode & S_IROTH) != 0;
  };
  std::set<std::string> paths;
  if (is_exposed(config.path)) {
    const auto text = read_saved_bytes(config.path, config::kFileBytesMax);
    if (text && cluster::holds_secrets(*text)) paths.insert(config.path);
  }
  for (const auto& [key, value] : config.set) {
    if (key.ends_with("ssl.keystore.location")) paths.insert(value);
    if (config.files.contains(key) && cluster::is_secret_setting(key, value)) paths.insert(config.files.at(key));
  }
  if (const char* java_options = std::getenv("KAFKA_OPTS")) paths.insert(config::jaas_file_of(java_options));
  for (const std::string& path : paths) {
    if (is_exposed(path))
      WEIR_WARN(
          "{0} holds a token, password or key, and is readable by everybody; give it to this node's user or group, and "
          "run `chmod o= {0}`",
          path);
  }
}

void add_private_files(const config::BrokerConfig& config, PrivateFiles& files) {
  files.add(config.path);
  for (const char* output : {"/proc/self/fd/1", "/proc/self/fd/2"}) files.add(output);
  for (const auto& [key, value] : config.set) {
    if (key.ends_with(".location") || key.ends_with(".file")) files.add(value);
    if (key.ends_with(".url")) files.add(auth::path_of_file_url(value).value_or(""));
  }
  if (const char* java_options = std::getenv("KAFKA_OPTS")) files.add(config::jaas_file_of(java_options));
  for (const std::string& path : s3::key_files([](const char* name) { return std::getenv(name); })) files.add(path);
  for (const char* variable : {"PGPASSFILE", "PGSERVICEFILE", "PGSSLKEY"})
    if (const char* path = std::getenv(variable)) files.add(path);
  if (const char* home = std::getenv("HOME")) files.add(home + std::string("/.pgpass"));
}

}  // namespace weir::main
