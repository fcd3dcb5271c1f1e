# base/access: identities, the access policy and its enforcement, for both servers (docs/reference/policy.md).
add_library(assent_access STATIC connections.cc denials.cc guard.cc identity.cc permit.cc policy.cc policy_file.cc
  rules.cc tokens.cc)
add_library(assent::access ALIAS assent_access)
target_link_libraries(assent_access PUBLIC assent::base
  PRIVATE assent::files assent::metrics_page assent::net OpenSSL::Crypto tomlplusplus::tomlplusplus assent::warnings)
