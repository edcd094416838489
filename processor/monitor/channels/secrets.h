#pragma once
#include <string>
#include <vector>

#include "processor/monitor/channels/channels.h"

/// The files and variables of a node that channels may use, and where their contents may go.
namespace weir::processor::alert {

/// What is wrong with `name` as the value of a field that ends in _file or _env; "" if nothing, and for other fields.
/// Without this rule, everybody who may configure receivers could read any file and variable of the nodes.
std::string secret_name_problem(const std::string& field, const std::string& name);

/// How to provide the file `name` for `field`, with this node's folder of secrets: a clause that begins with a verb.
std::string secret_file_advice(const std::string& field, const std::string& name);

/// Sentences on the files and variables that the configuration names, and that this node lacks.
std::vector<std::string> missing_secrets(const NotifyConfig& config);

/// A setting of a channel, from the configuration, a file or a variable; "" if it is not set. Blocks. Errors:
/// not_found.
Result<std::string> setting_value(const Channel& channel, const std::string& name);

/// Adds the channel's login, proxy and TLS files to its request. Errors: those of `setting`; permission_denied if a
/// secret would reach a host that it is not meant for.
Status add_access(const Channel& channel, const SettingValue& setting, ChannelRequest& request);

/// Reads the URL of a receiver, a proxy or a mail server.
Result<Url> server_url(std::string_view url);

}  // namespace weir::processor::alert
