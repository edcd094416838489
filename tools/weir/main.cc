#include "tools/cli/lab.h"
#include "tools/weir/program.h"

/// `weir`: server and client in one binary. program.cc lists the commands, and serve.cc runs a node.
int main(int argc, char** argv) { return weir::cli::run_weir(argc, argv, weir::cli::delegate_to_lab(argv)); }
