weir_library(weir_loadgen COLD . EXCLUDE loadgen.cc DEPS weir_client)
add_executable(loadgen loadgen.cc)
target_link_libraries(loadgen PRIVATE weir_loadgen weir_command)
set_target_properties(loadgen PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
