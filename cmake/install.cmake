# What `cmake --install` puts below its prefix. tools/package starts from the same files.
include(GNUInstallDirs)

install(TARGETS weir)
if(TARGET weir-lab)
  install(TARGETS weir-lab OPTIONAL)  # `weir sim` looks for it in its own directory
endif()
install(CODE [[
  set(shells bash zsh fish)
  set(scripts bash-completion/completions/weir zsh/site-functions/_weir fish/vendor_completions.d/weir.fish)
  foreach(shell script IN ZIP_LISTS shells scripts)
    execute_process(COMMAND "$<TARGET_FILE:weir>" completion ${shell} OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
    file(WRITE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/${script}" "${text}")
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_PREFIX}/share/${script}")
  endforeach()
]])
install(FILES packaging/weir.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES packaging/server.properties DESTINATION ${CMAKE_INSTALL_DATADIR}/weir)
install(FILES README.md LICENSE CHANGELOG.md CONTRIBUTING.md SECURITY.md TYPE DOC)
install(FILES bench/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/bench)
install(DIRECTORY docs examples TYPE DOC USE_SOURCE_PERMISSIONS PATTERN __pycache__ EXCLUDE)
