#include "base/text/zone_files.h"

#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <map>

namespace weir {
namespace {

std::string in_database(const std::string& file) {
  const char* folder = std::getenv("TZDIR");
  return std::string(folder ? folder : "/usr/share/zoneinfo") + "/" + file;
}

/// Maps each old name to its zone. The database's source text has a line "L zone old-name" for each.
std::map<std::string, std::string> read_links() {
  std::map<std::string, std::string> links;
  std::ifstream source(in_database("tzdata.zi"));
  for (std::string line; std::getline(source, line);) {
    const size_t space = line.rfind(' ');
    if (line.starts_with("L ") && space > 2) links.emplace(line.substr(space + 1), line.substr(2, space - 2));
  }
  return links;
}

/// Names may come from records. cctz keeps every name that it was ever asked for, and would open any path, so it is
/// asked for existing zones only.
bool is_in_database(const std::string& name) {
  if (name.empty() || name.size() > 64 || name[0] < 'A' || name[0] > 'Z') return false;
  for (char c : name) {
    bool ok = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '/' || c == '_' ||
              c == '-' || c == '+';
    if (!ok) return false;
  }
  struct stat file {};
  return ::stat(in_database(name).c_str(), &file) == 0 && S_ISREG(file.st_mode);
}

std::optional<std::string> zone_file(const std::string& name) {
  if (is_in_database(name)) return name;
  static const auto links = read_links();
  const auto link = links.find(name);
  if (link == links.end()) return std::nullopt;
  return link->second;
}

}  // namespace

std::optional<cctz::time_zone> load_zone(const std::string& name) {
  cctz::time_zone zone;
  const auto file = zone_file(name);
  if (!file || !cctz::load_time_zone(*file, &zone)) return std::nullopt;
  return zone;
}

}  // namespace weir
