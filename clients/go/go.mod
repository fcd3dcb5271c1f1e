// There is no go.sum: the tests build against packaged sources (tests/clients/go/with-go).
module assent.example/assent.git/clients/go

go 1.19

require (
	github.com/jackc/pgconn v1.14.3
	github.com/jackc/pgproto3/v2 v2.3.3
	github.com/jackc/pgx/v4 v4.18.3
	github.com/jackc/pgx/v5 v5.9.2
	google.golang.org/grpc v1.81.1
	google.golang.org/protobuf v1.36.10
)
