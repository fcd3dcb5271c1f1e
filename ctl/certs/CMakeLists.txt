# ctl/certs: certificates for every door. No gRPC: tests that have none use it too.
find_package(OpenSSL REQUIRED)
add_library(assent_certs STATIC plan.cc store.cc x509.cc)
add_library(assent::certs ALIAS assent_certs)
target_link_libraries(assent_certs PUBLIC assent::base assent::files PRIVATE OpenSSL::Crypto assent::warnings)
