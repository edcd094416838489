// What `weir cluster up --secure` and `weir drill run --secure` need beyond tools/cluster; cluster.h declares it.
#include <sys/stat.h>

#include <filesystem>

#include <fmt/format.h>

#include "base/io/backends/make_runtime.h"
#include "base/text/shell_word.h"
#include "broker/security/first_users.h"
#include "tools/cli/cluster.h"
#include "tools/cluster/local_security.h"

namespace weir::cli {

Status store_local_admin(const std::vector<std::string>& log_dirs, const std::string& password) {
  std::vector<broker::FirstUser> users;
  for (const char* mechanism : {"SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    TRY_ASSIGN(users.emplace_back(),
               broker::parse_first_user(fmt::format("{}=[name={},password={}]", mechanism, cluster::kAdmin, password)));
  }
  std::string why;
  TRY_ASSIGN(const auto runtime, io::make_runtime(io::IoChoice::posix, why));
  const mode_t before = ::umask(077);
  Status written;
  for (const std::string& dir : log_dirs)
    if (written) written = broker::write_first_users(runtime->disk(), dir, users);
  ::umask(before);
  return written;
}

std::string local_security_text(const ClusterArgs& args) {
  const auto path = [&](const char* name) { return shell_word((std::filesystem::path(args.dir) / name).string()); };
  return fmt::format(
      "Clients need TLS and a login. The commands of `weir` log in as the super user admin by themselves.\n"
      "  Password   in {}, also for the dashboard\n"
      "  Authority  {}, for browsers and `curl --cacert`\n"
      "  Java       --command-config {}\n"
      "  kcat       kcat -F {} -L\n"
      "  Users      weir user add NAME{}\n",
      path(cluster::kPasswordFile), path(cluster::kCaFile), path(cluster::kClientFile), path(cluster::kKcatFile),
      address_option(args));
}

}  // namespace weir::cli
