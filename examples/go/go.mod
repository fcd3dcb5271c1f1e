// This example uses the module in the checkout. docs/guides/go.md shows how to install it from a git URL.
module assent.example/transfer

go 1.26.0

require assent.example/assent.git/clients/go v0.0.0

require (
	golang.org/x/net v0.65.0 // indirect
	golang.org/x/sys v0.51.0 // indirect
	golang.org/x/text v0.45.0 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20261214173527-5f09e1c32006 // indirect
	google.golang.org/grpc v1.86.0 // indirect
	google.golang.org/protobuf v1.36.12 // indirect
)

replace assent.example/assent.git/clients/go => ../../clients/go
