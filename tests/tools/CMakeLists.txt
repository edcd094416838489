# tools: what they compute, in one binary; what they do to a cluster, in scripts against real nodes, which ../e2e registers.
weir_test(weir_tools_tests DIRS admin/client cluster command services/console admin/manage admin/manage/records admin/manage/moves admin/copy admin/backup
  services/mirror services/mirror/state services/mirror/logs services/mirror/tasks drill loadgen weir cli cli/demo cli/follow
  cli/health cli/records cli/sql cli/sql/rows cli/topics
  SOURCES ${CMAKE_SOURCE_DIR}/tools/weir/operator_new.cc DEPS weir_main)
add_subdirectory(model)
