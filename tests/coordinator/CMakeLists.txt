include(core.cmake)
include(server.cmake)
