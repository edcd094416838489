#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/cluster/own_topics.h"
#include "base/service/state_log.h"
#include "tools/admin/manage/panel.h"

namespace weir::console {

using manage::Panel;
using manage::PanelChange;

/// Without a language, a new query is SQL if it begins like a statement. Without a title, the query is the title.
/// Errors: invalid_argument. Whether the query can run is not checked.
Result<Panel> changed_panel(Panel panel, const PanelChange& change);

/// The panels as `__weir_panels` has them: each is the JSON under the key "panel/ID", and "order" is {"ids":[…]}.
/// Panels that it does not name come last, the oldest first. No I/O.
class Panels {
 public:
  static constexpr size_t kPanelsMax = 50, kTitleBytesMax = 200, kQueryBytesMax = 8192;

  /// Errors: invalid_argument, invalid_request, limit_reached; the record changes nothing then.
  Status replay(std::string_view key, std::optional<std::string_view> value);

  static service::StateRecord put(const Panel& panel);
  static service::StateRecord remove(const std::string& id);
  /// The first position is 1. Errors: invalid_argument. Precondition: the panel exists.
  Result<service::StateRecord> move(const std::string& id, int64_t position) const;
  /// The records that give this state.
  std::vector<service::StateRecord> records() const;

  /// Errors: not_found.
  Result<Panel> find(const std::string& id) const;
  std::vector<Panel> list() const;
  size_t size() const { return panels_.size(); }

 private:
  struct Order {
    std::vector<std::string> ids;
    template <class V>
    void fields(V& v) const {
      v.field("ids", ids);
    }
  };
  std::map<std::string, Panel> panels_;
  Order order_;
};

}  // namespace weir::console
