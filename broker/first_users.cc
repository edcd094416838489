#include "broker/first_users.h"

#include <algorithm>
#include <charconv>
#include <map>

#include <fmt/format.h>

#include "base/text/base64.h"
#include "base/text/printable.h"
#include "base/util/diag.h"
#include "base/wire/codec.h"

namespace weir::broker {
namespace {

using ScramChanges = wire::AlterUserScramCredentialsRequest;

std::string first_users_file(const std::string& dir) { return dir + "/weir.first-users"; }

Error bad_first_user(std::string_view why) {
  return {ErrorCode::invalid_argument, "format",
          fmt::format("--add-scram: {}; write 'SCRAM-SHA-256=[name=NAME,password=PASSWORD]'", why)};
}

/// KEY=VALUE,KEY="VALUE, with commas"
Result<config::Values> scram_options(std::string_view text) {
  config::Values out;
  while (!text.empty()) {
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) return bad_first_user("a part has no '='; put a value with commas in \"…\"");
    const std::string key(config::trim(text.substr(0, equals)));
    text.remove_prefix(equals + 1);
    size_t end = std::min(text.find(','), text.size());
    if (text.starts_with('"')) end = std::min(text.find("\",", 1), text.size() - 1) + 1;
    std::string_view value = text.substr(0, end);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
    if (!out.emplace(key, value).second) return bad_first_user("a key is given twice");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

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

Result<FirstUser> parse_first_user(std::string_view text) {
  text = config::trim(text);
  const size_t open = text.find("=[");
  if (open == std::string_view::npos || !text.ends_with(']')) return bad_first_user("the brackets are missing");
  const auto mechanism = auth::scram_named(text.substr(0, open));
  if (!mechanism) return bad_first_user("the mechanism is neither SCRAM-SHA-256 nor SCRAM-SHA-512");
  TRY_ASSIGN(config::Values options, scram_options(text.substr(open + 2, text.size() - open - 3)));
  const auto take = [&](const char* key) {
    auto entry = options.extract(key);
    return entry ? std::move(entry.mapped()) : std::string();
  };
  const std::string name = take("name"), password = take("password"), count = take("iterations");
  std::string salt, salted;
  if (!decode_base64(take("salt"), salt) || !decode_base64(take("saltedpassword"), salted))
    return bad_first_user("salt and saltedpassword must be base64");
  if (!options.empty()) return bad_first_user("its keys are name, password, iterations, salt and saltedpassword");
  if (name.empty() || std::max(name.size(), salt.size()) > 1024)
    return bad_first_user("it needs a name, and neither that nor the salt may exceed 1024 bytes");
  if (password.empty() && (salted.empty() || salt.empty()))
    return bad_first_user("it needs a password, or a saltedpassword with its salt");
  int32_t iterations = auth::kScramIterationsMin;
  const char* const end = count.data() + count.size();
  const auto parsed = std::from_chars(count.data(), end, iterations);
  if ((!count.empty() && (parsed.ec != std::errc() || parsed.ptr != end)) || iterations < auth::kScramIterationsMin ||
      iterations > auth::kScramIterationsMax)
    return bad_first_user("iterations must be between 4096 and 16384");
  if (salt.empty()) salt = auth::secret_bytes(24);
  if (!password.empty()) salted = auth::salted_password(*mechanism, password, salt, iterations);
  return FirstUser{
      name, static_cast<int8_t>(*mechanism), iterations, {salt.begin(), salt.end()}, {salted.begin(), salted.end()}};
}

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
