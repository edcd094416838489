// Linked into `weir` only: every set of switches (base/util/switches.h) is another name for the same read-only zeros.
#include <array>

extern "C" const std::array<bool, 64> kWeirSwitchesOff{};

#define WEIR_SWITCHES(Type, name)                         \
  static_assert(sizeof(Type) <= sizeof kWeirSwitchesOff); \
  [[gnu::alias("kWeirSwitchesOff")]] extern Type g_##name;

#include "broker/context/faults.h"
#include "log/faults.h"
#include "processor/faults.h"
#include "processor/host/table/faults.h"
#include "processor/monitor/alert/faults.h"
#include "replication/faults.h"
#include "tools/admin/copy/faults.h"
