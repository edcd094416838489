#include "tools/cli/commands.h"
#include "tools/cli/lab.h"

/// `weir`: server and client in one binary. The commands are in tools/cli, the code that runs a node in serve.cc.
int main(int argc, char** argv) { return weir::cli::run_weir(argc, argv, weir::cli::hand_over_to_lab(argv)); }
