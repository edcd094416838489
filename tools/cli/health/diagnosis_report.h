#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "tools/admin/client/client.h"

namespace weir::cli {

/// The document of GET /v1/health, as far as commands read it.
struct Diagnosis {
  struct Values {
    std::string address;  // A node that is down had this address.
    int64_t copying = 0;  // moving partitions that only seem under-replicated
    template <class V>
    void fields(V& v) const {
      v.field("address", address).field("copying", copying);
    }
  };
  struct Problem {
    std::string kind, severity, subject, message, next;
    int64_t since_ms = 0;
    std::vector<service::BlockedView> blocks;
    Values values;
    std::optional<service::MuteView> muted;
    std::string link{};
    template <class V>
    void fields(V& v) const {
      v.field("kind", kind).field("severity", severity).field("subject", subject).field("since_ms", since_ms);
      v.field("message", message).field("blocks", blocks).field("next", next).field("values", values);
      v.field("muted", muted);
      v.field("link", link);
    }
  };
  struct Incident {
    std::string severity{}, headline{};
    int64_t since_ms = 0;
    std::vector<int32_t> causes{}, consequences{};
    std::string id{}, effect{};
    template <class V>
    void fields(V& v) const {
      v.field("id", id).field("severity", severity).field("since_ms", since_ms).field("effect", effect);
      v.field("headline", headline).field("causes", causes).field("consequences", consequences);
    }
  };
  std::string status;
  std::vector<Problem> problems;
  std::vector<Incident> incidents;
  std::vector<service::MuteView> mutes;
  std::string json;  // the whole document, on one line

  template <class V>
  void fields(V& v) const {
    v.field("status", status).field("problems", problems).field("incidents", incidents).field("mutes", mutes);
  }
};

Result<Diagnosis> parse_diagnosis(std::string json);

/// Asks one node after the other until one gives the diagnosis. If all that respond
/// are still starting, that is the diagnosis. Errors: those of the last connection; unsupported_version.
Result<Diagnosis> ask_for_diagnosis(client::Client& client);

/// The same, with the problems that only this machine can see.
Result<Diagnosis> diagnose_from_here(client::Client& client);

/// A critical diagnosis with one problem that the command has found itself.
Diagnosis own_diagnosis(std::string kind, std::string subject, std::string message);

/// Each incident with its causes, next steps and consequences, then the other problems, and last the mutes whose
/// problem is absent. Safe for a terminal.
std::string problems_text(const Diagnosis& diagnosis);
/// "until 2026-01-31 12:00:00 UTC"
std::string until_text(const service::MuteView& mute);

}  // namespace weir::cli
