// tests/clients/go/with-go supplies the dependencies.
module assent.example/assent.git/clients/go/tests

go 1.19
