#pragma once
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/channels/channels.h"
#include "processor/monitor/channels/message_template.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {

/// Reads the channels of one configuration. A secret has to be given as NAME_file or NAME_env, because everybody who
/// may see the rules may read the configuration.
class ChannelReader {
 public:
  /// Reads the fields of `global` that channels share; the caller reads the others, and calls done().
  ChannelReader(YamlFields& global, const std::vector<TemplateFile>& files, NotifyConfig::Origin origin,
                Mistake& mistake);

  /// One element of `KIND_configs`.
  Channel read(const ChannelKind& kind, const YAML::Node& node);

 private:
  /// Nothing if the value is in a file or variable.
  std::optional<std::string> read_single(YamlFields& fields, const ChannelSetting& setting, Channel& channel);
  std::string read_value(YamlFields& fields, const std::string& name, ChannelSetting::Type type);
  void read_list(YamlFields& fields, const ChannelSetting& setting, Channel& channel);
  void read_record(const YAML::Node& node, const ChannelSetting& setting, const std::string& prefix,
                   Channel::Fields& out);
  void read_http(YamlFields& parent, Channel& channel);
  void read_tls(YamlFields& parent, const char* name, Channel& channel);
  void check_tls_files(YamlFields& parent, const char* name, const HttpConfig& config);
  void check_url(YamlFields& fields, const char* name, const std::string& url);
  void use_defined_defaults(const ChannelKind& kind, Channel& channel) const;

  YamlFields& global_;
  Mistake& mistake_;
  const bool applied_;
  std::shared_ptr<const TemplateSet> templates_ = std::make_shared<const TemplateSet>();
  std::vector<std::string> defined_;  // the names of the files' templates
  Channel shared_http_, shared_smtp_;
};

}  // namespace weir::processor::alert
