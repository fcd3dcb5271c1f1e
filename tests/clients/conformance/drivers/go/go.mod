// tests/clients/go/with-go supplies the dependencies.
module assent.example/conformance-driver

go 1.19
