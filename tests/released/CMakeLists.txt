# What the released version stored and offered (tests/testdata/released) is held to.
if(ASSENT_GRPC)
  # Its example programs compile as they stood. Only app_held.cc differs between af61e5c and f5977cc.
  set(programs ${PROJECT_SOURCE_DIR}/tests/testdata/released/af61e5c/programs)
  add_library(released_programs OBJECT ${programs}/app_held.cc ${programs}/bank_transfer.cc
    ${programs}/order_service.cc ${programs}/stock_service.cc
    ${PROJECT_SOURCE_DIR}/tests/testdata/released/f5977cc/programs/app_held.cc)
  target_link_libraries(released_programs PRIVATE example_shop_proto assent::client PkgConfig::LIBPQXX mysqlcppconn)

  assent_test(NAME released_client_test LABEL unit SOURCES client_api_test.cc LIBS assent::client)
  assent_test(NAME api_growth_test LABEL unit SOURCES api_growth.cc api_growth_test.cc
    LIBS assent::test_support protobuf::libprotobuf)
  assent_test(NAME released_test LABEL db default COST 30
    SOURCES offers_test.cc offline_backup_test.cc private_network.cc stored_data_test.cc
    LIBS assent::agent_journal assent::client assent::proto assent::test_doc_page assent::test_support
         nlohmann_json::nlohmann_json
    PROGRAMS assentd assent_agent assentctl released_programs)
  assent_test(NAME upgrade_test LABEL upgrade SOURCES upgrade_test.cc
    LIBS assent::test_bank PROGRAMS assentd assent_agent assentctl)
endif()
