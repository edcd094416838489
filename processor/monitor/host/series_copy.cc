#include "processor/monitor/host/series_copy.h"

#include <fcntl.h>
#include <re2/re2.h>
#include <unistd.h>
#include <xxhash.h>

#include <algorithm>
#include <cerrno>
#include <fstream>

#include <fmt/format.h>

#include "base/util/codec.h"

namespace weir::processor::monitor {
namespace {

namespace fs = std::filesystem;

constexpr const char *kOffersFolder = "offers", *kDamagedFolder = "damaged";
/// A copy has these names one after the other.
constexpr const char *kIncomingFolder = "incoming", *kReadyFolder = "ready", *kMovingFolder = "moving";

Error copy_error(ErrorCode code, std::string why) { return Error(code, "copy of the series", std::move(why)); }
Status file_status(const std::error_code& failed) {
  return failed ? copy_error(ErrorCode::io_error, failed.message()) : Status();
}
Error last_file_error() { return copy_error(ErrorCode::io_error, std::generic_category().message(errno)); }

bool is_archive_file(const std::string& name) {
  static const RE2 kName(R"(CURRENT|(MANIFEST|OPTIONS)-\d{1,20}|\d{1,20}\.(sst|log))");
  return RE2::FullMatch(name, kName);
}

Result<std::vector<SeriesOffer::File>> archive_files(const fs::path& folder) {
  std::vector<SeriesOffer::File> out;
  std::error_code failed;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, failed))
    if (const std::string name = entry.path().filename(); !failed && is_archive_file(name))
      out.push_back({name, entry.file_size(failed)});
  TRY(file_status(failed));
  std::ranges::sort(out, {}, &SeriesOffer::File::name);
  return out;
}

Status sync_path(const fs::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return last_file_error();
  Status synced = ::fsync(file) == 0 ? Status() : last_file_error();
  ::close(file);
  return synced;
}

/// Durably, and after all earlier changes to both directories.
Status rename_folder(const fs::path& directory, const char* from, const char* to) {
  TRY(sync_path(directory / from));
  TRY(sync_path(directory));
  if (::rename((directory / from).c_str(), (directory / to).c_str()) != 0) return last_file_error();
  return sync_path(directory);
}

/// The tables go first, so that RocksDB never takes them for the leftovers of another database.
Status move_archive(const fs::path& from, const fs::path& to) {
  TRY_ASSIGN(const std::vector<SeriesOffer::File> files, archive_files(from));
  for (const SeriesOffer::File& file : files)
    if (::rename((from / file.name).c_str(), (to / file.name).c_str()) != 0) return last_file_error();
  return sync_path(to);
}

size_t part_bytes(const SeriesOffer::File& file, uint64_t position) {
  return std::min<uint64_t>(SeriesOffer::kPartBytes, file.bytes - position);
}

/// As much of it as there is.
std::string read_part(const fs::path& folder, const SeriesOffer::File& file, uint64_t position) {
  std::string out(part_bytes(file, position), '\0');
  std::ifstream in(folder / file.name, std::ios::binary);
  out.resize(in.seekg(static_cast<std::streamoff>(position)).read(out.data(), std::ssize(out)).gcount());
  return out;
}

uint64_t hash_of_part(std::string_view bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

}  // namespace

std::string SeriesOffer::encode() const {
  StateWriter out;
  out.u64(id);
  out.string(note);
  out.count(files.size());
  for (const File& file : files) {
    out.string(file.name);
    out.u64(file.bytes);
  }
  return std::string(as_string(out.sealed()));
}

Result<SeriesOffer> SeriesOffer::decode(std::string_view bytes) {
  TRY_ASSIGN(StateReader in, StateReader::open(as_bytes(bytes)));
  SeriesOffer out{in.u64(), std::string(in.string())};
  for (uint64_t n = in.count(); n > 0 && in.ok(); --n) {
    out.files.push_back({std::string(in.string()), in.u64()});
    if (!is_archive_file(out.files.back().name)) in.fail();
  }
  if (!in.ok()) return copy_error(ErrorCode::corrupt_message, "the list of files has another format");
  return out;
}

Result<SeriesOffer> SeriesOffers::make(BrokerId node, SeriesArchive& archive, WallMillis now) {
  const fs::path folder = directory_ / kOffersFolder / std::to_string(node);
  offers_.erase(node);
  SeriesArchive::remove(folder);
  std::error_code failed;
  fs::create_directory(folder.parent_path(), failed);
  TRY(file_status(failed));
  TRY(archive.link_into(folder));
  last_id_ = std::max<uint64_t>(last_id_ + 1, now);
  SeriesOffer offer{last_id_};
  TRY_ASSIGN(offer.note, archive.note());
  TRY_ASSIGN(offer.files, archive_files(folder));
  offers_[node] = offer;
  return offer;
}

Result<std::string> SeriesOffers::read(const SeriesOffer::Part& part) const {
  for (const auto& [node, offer] : offers_) {
    if (offer.id != part.offer || part.file >= offer.files.size() || part.position > offer.files[part.file].bytes)
      continue;
    const SeriesOffer::File& file = offer.files[part.file];
    const std::string bytes = read_part(directory_ / kOffersFolder / std::to_string(node), file, part.position);
    if (bytes.size() != part_bytes(file, part.position))
      return copy_error(ErrorCode::io_error, file.name + " cannot be read");
    const uint64_t hash = hash_of_part(bytes);
    StateWriter out;
    out.u64(hash);
    out.string(hash == part.hash ? std::string_view() : bytes);
    return std::string(as_string(out.bytes()));
  }
  return copy_error(ErrorCode::not_found, "the offer has ended, or has no such part");
}

void SeriesOffers::end_all() {
  offers_.clear();
  if (!directory_.empty()) SeriesArchive::remove(directory_ / kOffersFolder);
}

fs::path damaged_folder(const fs::path& directory, WallMillis now) {
  std::multimap<uint64_t, fs::path> by_bytes;
  std::error_code none;
  for (const fs::directory_entry& earlier : fs::directory_iterator(directory / kDamagedFolder, none)) {
    const auto files = archive_files(earlier);
    if (!files) continue;
    uint64_t bytes = 0;
    for (const SeriesOffer::File& file : *files) bytes += file.bytes;
    by_bytes.emplace(bytes, earlier);
  }
  for (; by_bytes.size() > 2; by_bytes.erase(by_bytes.begin())) SeriesArchive::remove(by_bytes.begin()->second);
  return directory / kDamagedFolder / std::to_string(now);
}

Status set_aside_archive(const fs::path& directory, WallMillis now) {
  const fs::path aside = damaged_folder(directory, now);
  std::error_code failed;
  fs::create_directories(aside, failed);
  TRY(file_status(failed));
  return move_archive(directory, aside);
}

IncomingSeries::Next IncomingSeries::begin(uint64_t free_bytes_floor) {
  const fs::path folder = directory_ / kIncomingFolder;
  std::error_code failed;
  fs::create_directories(folder, failed);
  TRY(file_status(failed));
  TRY_ASSIGN(const std::vector<SeriesOffer::File> earlier, archive_files(folder));
  uint64_t needed = bytes_left();
  for (const SeriesOffer::File& file : earlier) {
    const auto same = std::ranges::find(offer_.files, file.name, &SeriesOffer::File::name);
    if (same != offer_.files.end() && file.bytes <= same->bytes) {
      needed -= file.bytes;
    } else if (::unlink((folder / file.name).c_str()) != 0) {
      return last_file_error();
    }
  }
  if (const auto space = fs::space(folder, failed);
      !failed && space.capacity > 0 && space.available < needed + free_bytes_floor)
    return copy_error(ErrorCode::no_space, fmt::format("it needs {} MiB of free disk space above weir.free.bytes.floor",
                                                       (needed >> 20) + 1));
  return next();
}

IncomingSeries::Next IncomingSeries::take(std::string_view response) {
  CHECK(part_.file < offer_.files.size(), "only a part that was asked for is taken");
  const SeriesOffer::File& file = offer_.files[part_.file];
  const fs::path path = directory_ / kIncomingFolder / file.name;
  StateReader in(as_bytes(response));
  const uint64_t hash = in.u64();
  const std::string_view bytes = in.string();
  const size_t size = part_bytes(file, part_.position);
  if (!in.ok() || (bytes.empty() ? hash != part_.hash : bytes.size() != size || hash != hash_of_part(bytes)))
    return copy_error(ErrorCode::corrupt_message, "a part of " + file.name + " has arrived damaged");
  if (!std::ofstream(path, std::ios::app)) return last_file_error();
  std::fstream out(path, std::ios::in | std::ios::out | std::ios::binary);
  if (!out.seekp(static_cast<std::streamoff>(part_.position)).write(bytes.data(), std::ssize(bytes)).flush())
    return last_file_error();
  TRY(sync_path(path));  // part by part, so that the commit journal never waits behind much
  part_.position += size;
  if (part_.position == file.bytes) {
    TRY(SeriesArchive::verify_file(path));  // the sender's disk may have damaged it
    part_ = {offer_.id, part_.file + 1};
  }
  return next();
}

IncomingSeries::Next IncomingSeries::next() {
  if (part_.file == offer_.files.size()) {
    TRY(finish());
    return std::optional<SeriesOffer::Part>();
  }
  part_.hash = hash_of_part(read_part(directory_ / kIncomingFolder, offer_.files[part_.file], part_.position));
  return std::optional(part_);
}

Status IncomingSeries::finish() const {
  TRY_ASSIGN(auto archive, SeriesArchive::open(directory_ / kIncomingFolder, {}));
  TRY_ASSIGN(const std::string note, archive->note());
  archive.reset();
  if (note != offer_.note) return copy_error(ErrorCode::corrupt_message, "the files are not those that were offered");
  return rename_folder(directory_, kIncomingFolder, kReadyFolder);
}

uint64_t IncomingSeries::bytes_left() const {
  uint64_t bytes = 0;
  for (size_t i = part_.file; i < offer_.files.size(); ++i) bytes += offer_.files[i].bytes;
  return bytes - part_.position;
}

Status IncomingSeries::install(const fs::path& directory) {
  std::error_code failed;
  if (fs::exists(directory / kReadyFolder, failed)) {
    SeriesArchive::remove(directory / kMovingFolder);
    TRY_ASSIGN(const std::vector<SeriesOffer::File> old, archive_files(directory));
    for (const SeriesOffer::File& file : old)
      if (::unlink((directory / file.name).c_str()) != 0) return last_file_error();
    TRY(rename_folder(directory, kReadyFolder, kMovingFolder));
  }
  if (failed || !fs::exists(directory / kMovingFolder, failed)) return file_status(failed);
  TRY(move_archive(directory / kMovingFolder, directory));
  for (const char* folder : {kMovingFolder, kDamagedFolder}) SeriesArchive::remove(directory / folder);
  return sync_path(directory);
}

void IncomingSeries::discard(const fs::path& directory) { SeriesArchive::remove(directory / kIncomingFolder); }

}  // namespace weir::processor::monitor
