package transaction

import (
	"context"
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
)

const reattendPause = 100 * time.Millisecond

// Liveness keeps a stream open at each leader. If this process dies, the leader notices that, and rolls its
// transactions back before their deadlines.
type Liveness struct {
	Background   context.Context // Ends when the client is closed.
	Coordinators *transport.Coordinators
	Client       uint64
	Logf         func(string, ...any)

	streams sync.Map // The *grpc.ClientConn of each address.
	warning sync.Once
}

// Attend is called with the leader of each new transaction.
func (l *Liveness) Attend(address string) {
	if _, open := l.streams.Load(address); open {
		return
	}
	if conn, failure := l.Coordinators.Conn(address); failure == nil {
		if _, open := l.streams.LoadOrStore(address, conn); !open {
			go l.keepOpen(address, conn)
		}
	}
}

func (l *Liveness) keepOpen(address string, conn *grpc.ClientConn) {
	ctx := l.Background
	for {
		stream, err := pb.NewTransactionServiceClient(conn).Attend(ctx, &pb.AttendRequest{Client: l.Client},
			grpc.WaitForReady(true))
		for err == nil {
			_, err = stream.Recv()
		}
		failure := transport.FailureOf(err, "Attend at coordinator "+address)
		if transport.Transient(failure) {
			l.Coordinators.LeaderLost()
		} else if failure.Denied() {
			l.warning.Do(func() { l.Logf("%s", failure.Message) })
		}
		if failure.Answered { // Not the leader, or denied: the next Begin there tries again.
			l.streams.Delete(address)
			return
		}
		if failure.Code == codes.Unimplemented || !timing.Sleep(ctx, reattendPause) {
			return
		}
	}
}

// Leave notifies the leaders that the end of the streams is not a crash.
func (l *Liveness) Leave() {
	ctx, cancel := context.WithTimeout(l.Background, reportTimeout)
	defer cancel()
	l.streams.Range(func(_, value any) bool {
		if conn := value.(*grpc.ClientConn); conn.GetState() == connectivity.Ready {
			// A failure is harmless, because no transaction is running.
			_, _ = pb.NewTransactionServiceClient(conn).ReportFinished(ctx, &pb.ReportFinishedRequest{Leaving: l.Client})
		}
		return true
	})
}
