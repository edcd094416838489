foreach(folder command client cluster manage drill console cli loadgen)
  add_subdirectory(${folder})
endforeach()
