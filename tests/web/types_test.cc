#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <type_traits>
#include <typeindex>

#include "base/views/clients.h"
#include "tests/source_path.h"
#include "web/live/views.h"

namespace weir::web {
namespace {

/// Writes TypeScript interfaces of views, from what their fields() say.
class TypeScript {
 public:
  /// `view` is any one of the type. The types of its members come first.
  template <class View>
  void add(const std::string& name, const View& view) {
    names_.emplace(typeid(View), name);
    out_ += "export interface " + name + " {\n";
    view.fields(*this);
    out_ += "}\n";
  }
  template <class T>
  TypeScript& field(std::string_view name, const T& /*value*/) {
    out_.append("  ").append(name).append(": ").append(type(static_cast<const T*>(nullptr))).append(";\n");
    return *this;
  }
  const std::string& text() const { return out_; }

 private:
  template <class T>
  std::string type(const T*) const {
    if constexpr (std::is_same_v<T, bool>)
      return "boolean";
    else if constexpr (std::is_arithmetic_v<T>)
      return "number";
    else if constexpr (std::is_convertible_v<T, std::string_view> || std::is_enum_v<T>)
      return "string";
    else
      return names_.at(typeid(T));
  }
  template <class T>
  std::string type(const std::optional<T>*) const {
    return "Maybe<" + type(static_cast<const T*>(nullptr)) + ">";
  }
  template <class T>
  std::string type(const std::vector<T>*) const {
    return type(static_cast<const T*>(nullptr)) + "[]";
  }
  std::string type(const PartitionState*) const { return "PartitionState"; }
  std::string type(const NamedValues*) const { return "Record<string, string | number>"; }

  std::map<std::type_index, std::string> names_;
  std::string out_ =
      "// Generated from base/views/views.h: WEIR_WRITE_DOCS=1 weir_web_tests --gtest_filter='Types.*'\n"
      "/** null: not known, shown as \"–\". */\n"
      "export type Maybe<T> = T | null;\n"
      "/** o in order, v moving, u under-replicated, m fewer in sync than min.insync.replicas, l without leader. */\n"
      "export type PartitionState = 'o' | 'v' | 'u' | 'm' | 'l';\n";
};

TEST(Types, OfThePageAreThoseOfTheViews) {
  TypeScript types;
  types.add("MetaView", MetaView{});
  types.add("HealthView", HealthView{});
  types.add("LoadView", LoadView{});
  types.add("NodeView", NodeView{});
  types.add("QuorumVoterView", QuorumVoterView{});
  types.add("QuorumView", QuorumView{});
  types.add("EventView", EventView{});
  types.add("ReplicaView", ReplicaView{});
  types.add("MoveView", MoveView{});
  types.add("OpenTransactionView", OpenTransactionView{});
  types.add("TierView", TierView{});
  const PartitionView partition;
  types.add("PartitionView", PartitionItem{partition, PartitionState::in_sync});
  const TopicView topic;
  const TopicSums sums;
  types.add("TopicView", TopicItem{topic, sums});
  types.add("GroupMemberView", GroupMemberView{});
  types.add("GroupOffsetView", GroupOffsetView{});
  types.add("BacklogView", BacklogView{});
  types.add("DepartureView", DepartureView{});
  types.add("GroupView", GroupView{});
  types.add("JobInputView", JobInputView{});
  types.add("JobStepView", JobStepView{});
  types.add("JobTrendsView", JobTrendsView{});
  types.add("JobHandoverView", JobHandoverView{});
  types.add("JobFilesView", JobFilesView{});
  types.add("JobWait", JobWait{});
  types.add("JobWarning", JobWarning{});
  types.add("JobResultView", JobResultView{});
  types.add("JobView", JobView{});
  types.add("BlockedView", BlockedView{});
  types.add("ButtonView", ButtonView{});
  types.add("MuteView", service::MuteView{});
  types.add("ProblemView", ProblemView{});
  types.add("IncidentView", service::IncidentView{});
  types.add("DiagnosisView", service::DiagnosisView{});
  types.add("ClientTopicView", service::ClientTopicView{});
  types.add("ClientErrorView", service::ClientErrorView{});
  types.add("ClientView", service::ClientView{});
  types.add("ClientsView", service::ClientsView{});

  const std::string path = source_path("web/ui/src/types.ts");
  if (std::getenv("WEIR_WRITE_DOCS")) std::ofstream(path) << types.text();
  std::ifstream file(path);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(file), {}), types.text())
      << "run it again with WEIR_WRITE_DOCS=1";
}

}  // namespace
}  // namespace weir::web
