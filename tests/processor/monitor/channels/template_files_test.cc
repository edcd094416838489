#include "processor/monitor/channels/template_files.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/processor/monitor/notify/configured_channel.h"

namespace weir::processor::alert {
namespace {

class TemplateFilesTest : public testing::Test {
 protected:
  TemplateFilesTest() { std::filesystem::create_directories(folder_); }
  ~TemplateFilesTest() override { std::filesystem::remove_all(folder_); }
  void save(const char* name, const std::string& text) { std::ofstream(folder_ / name) << text; }
  Result<std::string> bundle() {
    return with_template_files("templates: ['*.tmpl', none/*]\n", folder_ / "notify.yml");
  }

  const std::filesystem::path folder_ = testing::TempDir() + "weir-[templates]-" + std::to_string(::getpid());
};

TEST_F(TemplateFilesTest, TravelWithTheConfiguration) {
  EXPECT_EQ(*bundle(), "templates: ['*.tmpl', none/*]\n") << "nothing matches";
  save("a.tmpl", "{{ define \"text\" }}old{{ end }}{{ define \"slack.default.title\" }}\"温\"\t{{ .Status }}{{ end }}");
  save("b.tmpl", "{{ define \"text\" }}{{ range .Alerts }}\n--- {{ .Annotations.summary }}{{ end }}{{ end }}");
  const auto request = configured_request(
      "slack_configs: [{api_url_env: WEIR_SECRET_X, text: '{{ template \"text\" . }}'}]", {"a<b"}, *bundle());
  EXPECT_EQ(sent_at(request, "/attachments/0/text"), "\n--- a&lt;b");
  EXPECT_EQ(sent_at(request, "/attachments/0/title"), "\"温\"\tfiring") << "a file may replace a default";
}

TEST_F(TemplateFilesTest, MistakesNameTheFile) {
  save("a.tmpl", "{{ define \"text\" }}");
  EXPECT_NE(sent_at(configured_request("command_configs: [{}]", {"x"}, *bundle()), "").find("a.tmpl"),
            std::string::npos);
  save("b.tmpl", std::string(256 << 10, 'x'));
  EXPECT_EQ(bundle().code(), ErrorCode::invalid_argument);
}

}  // namespace
}  // namespace weir::processor::alert
