# tools: what they compute, in one binary; what they do to a cluster, in a script against real nodes.
weir_test(weir_tools_tests DIRS client cluster command drill loadgen cli cli/demo DEPS weir_cli weir_drill)
if(COMMAND weir_e2e)
  weir_e2e(cli e2e 300 ${CMAKE_CURRENT_SOURCE_DIR}/cli_test.py)
  weir_e2e(local_cluster e2e 180 ${CMAKE_CURRENT_SOURCE_DIR}/local_cluster_test.py)
  weir_e2e(smoke e2e 240 ${CMAKE_CURRENT_SOURCE_DIR}/smoke_test.py)
  weir_e2e(lab e2e 120 ${CMAKE_CURRENT_SOURCE_DIR}/lab_test.py)
endif()
