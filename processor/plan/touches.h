#pragma once
#include <set>
#include <string>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// What a compiled statement touches. Every guard asks this, and none reads the script's text.
struct Touches {
  std::set<std::string> topics_read;  // see guarded_topics()
  std::set<std::string> topics_written;
  std::set<std::string> groups;  // their offsets are read

  // These lie outside the cluster. They are fit to be shown.
  std::set<std::string> files;
  std::set<std::string> secrets;    // those that the node keeps
  std::set<std::string> addresses;  // without login, path and parameters

  /// Those that the script itself holds, for hide_secrets().
  std::vector<std::string> passwords;

  void add_read(const Table& table);
  void add_written(const Table& table);
  /// The files, secrets and addresses as a list for people; empty if the statement stays inside the cluster.
  std::string outside() const;
};

/// Whether an option of a table names servers or a proxy.
bool is_address_option(const std::string& key);

Touches touches_of(const CompiledJob& job);

}  // namespace weir::processor
