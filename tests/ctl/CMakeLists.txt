add_subdirectory(certs)
if(ASSENT_GRPC)
  assent_test(NAME ctl_test LABEL unit LIBS assent::backup assent::ctl assent::rpc assent::test_support
    SOURCES audit_command_test.cc backup_command_test.cc calls_test.cc certs_command_test.cc csv_test.cc ctl_test.cc
            doctor_command_test.cc health_test.cc in_doubt_command_test.cc member_command_test.cc past_command_test.cc)
  assent_test(NAME dev_process_test LABEL unit LIBS assent::ctl assent::direct assent::rpc assent::socket assent::test_support
    SOURCES dev_process_test.cc lock_run_test.cc lock_waiters_test.cc PROGRAMS assentctl assentd assent_agent)
  assent_test(NAME dev_databases_test LABEL db COST 40 LIBS assent::client assent::test_doc_page assent::test_support
    SOURCES dev_databases_test.cc PROGRAMS assentctl assentd assent_agent)
endif()
