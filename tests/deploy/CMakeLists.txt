# Its first run fetches the schemas of Kubernetes.
assent_test(NAME kubernetes_manifests_test LABEL unit NOT_DEFAULT OF_FILES
  LIBS assent::test_manifests SOURCES kubernetes_manifests_test.cc)
