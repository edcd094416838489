#pragma once

/// Defines the process-wide switches of a folder's deliberate bugs (a struct of bools, all false) and `name()`, which
/// returns them. The definition is weak: `weir` replaces it with read-only zeros (tools/weir/switches_off.cc), while
/// `weir-lab` and the tests link the same objects and can turn a switch on.
#ifndef WEIR_SWITCHES
#define WEIR_SWITCHES(Type, name) \
  [[gnu::weak]] Type g_##name;    \
  inline auto& name() { return g_##name; }
#endif
