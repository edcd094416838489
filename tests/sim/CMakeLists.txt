# The simulator's runtime (world, clock, disk, net), linked into every unit test that needs a Runtime without a kernel.
file(GLOB sim_io_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim_*.cc)
list(FILTER sim_io_sources EXCLUDE REGEX "/sim_cluster.cc$")
add_library(weir_sim_io STATIC ${sim_io_sources})
target_link_libraries(weir_sim_io PUBLIC weir_flags weir_base)
weir_level(weir_sim_io HOT)
weir_unity(weir_sim_io HOT)
# Whole clusters on that runtime, with clients, faults and checkers: for `weir sim` and the tests in workload/.
weir_library(weir_sim UNIT_LINES 4000 WARM . workload EXCLUDE "sim_(world|node|runtime|disk|fs|net|connection).cc" ".*_main.cc" ".*_test.cc" DEPS weir_sim_io weir_local weir_monitor)
weir_test(weir_sim_tests DIRS . DEPS weir_sim_io)
weir_test(weir_sim_cluster_tests DIRS workload DEPS weir_sim OPTIMIZE LONG Simulation.*WithAllFaults FULL Simulation/Mutated.*
  NO_ASAN "its cases would simulate for minutes; tools/sanitize runs a few seeds of weir_simulate instead")
# `weir` with the simulator and the deliberate bugs.
add_executable(weir-lab lab_main.cc)
weir_link_all(weir-lab weir_main weir_sim)
weir_level(weir-lab HOT)
set_target_properties(weir-lab PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
# `weir sim` without the rest of the binary.
add_executable(weir_simulate simulate_main.cc ${CMAKE_SOURCE_DIR}/tools/cli/sim.cc)
target_link_libraries(weir_simulate PRIVATE weir_sim weir_client)
set_target_properties(weir_simulate PROPERTIES EXCLUDE_FROM_ALL ON)
