#include "broker/security/first_users.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/wire/codec.h"

namespace weir::broker {
namespace {

using ScramChanges = wire::AlterUserScramCredentialsRequest;

std::string first_users_file(const std::string& dir) { return dir + "/weir.first-users"; }

bool has_credential(const replication::MetadataImage& image, const FirstUser& user) {
  const auto found = image.users->find(user.name);
  return found != image.users->end() && found->second.contains(static_cast<auth::Scram>(user.mechanism));
}

/// One mechanism at a time, because a request may not name a user twice.
void send_first_users(Services& node, std::vector<FirstUser> users, const std::function<void()>& done) {
  constexpr Duration kPatience = std::chrono::seconds(5);
  std::erase_if(users, [&](const FirstUser& user) { return has_credential(node.image(), user); });
  if (users.empty()) return done();
  ScramChanges changes{{}, users};
  std::erase_if(changes.upsertions, [&](const FirstUser& user) { return user.mechanism != users[0].mechanism; });
  node.quorum.call(changes, 0, kPatience, [=, &node](const auto&) {
    node.metadata_waiter.wait(
        node.replicas.image(), [one = users[0]](const auto& image) { return has_credential(image, one); }, kPatience,
        [=, &node](bool added) {
          if (!added) WEIR_WARN("the controller has not added the users of --add-scram yet; trying again");
          send_first_users(node, users, done);
        });
  });
}

}  // namespace

Status write_first_users(io::Disk& disk, const std::string& dir, const std::vector<FirstUser>& users) {
  return disk.write_file_atomic(first_users_file(dir), wire::encode_flat(ScramChanges{{}, users}, 0).bytes());
}

Result<std::vector<FirstUser>> read_first_users(io::Disk& disk, const std::string& dir) {
  TRY_ASSIGN(const bool there, disk.exists(first_users_file(dir)));
  if (!there) return std::vector<FirstUser>();
  TRY_ASSIGN(const auto bytes, disk.read_file(first_users_file(dir)));
  auto stored = wire::decode<ScramChanges>(Buffer::copy_of(bytes), 0);
  if (stored) return std::move(stored->upsertions);
  return Error(ErrorCode::malformed, "log directory",
               fmt::format("{} is damaged; remove it, or format the directory again", first_users_file(dir)));
}

void add_first_users(Services& node, const std::string& dir, std::vector<FirstUser> users, std::function<void()> done) {
  if (users.empty()) return done();
  if (!node.image().users->empty()) {
    for (const FirstUser& user : std::exchange(users, {})) {
      if (has_credential(node.image(), user)) continue;
      WEIR_WARN("--add-scram is left out for {}, because the cluster already has users; see `weir user ls`",
                printable(user.name));
    }
  }
  send_first_users(node, std::move(users), [&node, dir, done = std::move(done)] {
    Status removed = write_first_users(node.runtime.disk(), dir, {});  // a power cut can undo a removal
    if (removed) removed = node.runtime.disk().remove(first_users_file(dir));
    if (!removed) WEIR_WARN("{}", removed.error().message());
    done();
  });
}

}  // namespace weir::broker
