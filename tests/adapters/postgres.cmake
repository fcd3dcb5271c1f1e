assent_test(NAME postgres_unit_test LABEL unit ONE_THREAD LIBS assent::postgres
  SOURCES postgres/postgres_unit_test.cc postgres/postgres_waiters_test.cc)
assent_test(NAME postgres_adapter_test LABEL db memory COST 110
  LIBS assent::postgres assent::test_support PkgConfig::LIBPQXX
  SOURCES postgres/postgres_ahead_test.cc postgres/postgres_app_held_test.cc
          postgres/postgres_capacity_test.cc postgres/postgres_finish_test.cc
          postgres/postgres_fixture.cc postgres/postgres_inspect_test.cc
          postgres/postgres_loss_test.cc postgres/postgres_managed_test.cc
          postgres/postgres_pooler_test.cc postgres/postgres_prepare_test.cc
          postgres/postgres_probe_test.cc postgres/postgres_session_test.cc
          postgres/postgres_standby_test.cc postgres/postgres_stream_test.cc
          postgres/postgres_values_test.cc postgres/postgres_reuse_test.cc
          postgres/postgres_work_test.cc)
