weir_library(weir_client HOT admin/client loadgen COLD command EXCLUDE loadgen.cc DEPS weir_base)
add_executable(loadgen loadgen/loadgen.cc)
target_link_libraries(loadgen PRIVATE weir_client)
weir_level(loadgen HOT)
set_target_properties(loadgen PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
# What commands and the dashboard do to a cluster.
weir_library(weir_manage
  HOT admin/manage/records admin/manage/moves services/mirror/logs
  WARM admin/manage admin/copy admin/backup drill services/console services/mirror/state services/mirror
  COLD cluster services/mirror/tasks
  DEPS weir_processor weir_client)
add_subdirectory(cli)
