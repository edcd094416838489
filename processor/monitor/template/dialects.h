#pragma once
#include "processor/monitor/template/parser.h"

namespace weir::processor::tmpl {

/// For the labels and annotations of rules. Its variables are $labels, $externalLabels, $externalURL and $value.
const Dialect& prometheus_dialect();
/// For notifications.
const Dialect& alertmanager_dialect();
/// Our own definitions for the names of Alertmanager's default templates. All but the HTML mail give the same texts.
const Definitions& alertmanager_defaults();

}  // namespace weir::processor::tmpl
