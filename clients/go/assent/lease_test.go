package assent

import (
	"context"
	"errors"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/protobuf/proto"
)

func TestLateGrantIsConfirmed(t *testing.T) {
	late := &pb.AcquireLockReply{Token: 1, LeaseMs: 0} // Any wait is longer than this lease.
	for want, confirmation := range map[error]*pb.AcquireLockReply{
		nil: {Token: 2, LeaseMs: 3_600_000}, ErrLockNotAvailable: {}, ErrLockLost: late,
	} {
		replies := []*pb.AcquireLockReply{late, confirmation}
		lock, err := scriptedClient(t, Timeouts{}, func(request any) (reply proto.Message, _ error) {
			if acquire, ok := request.(*pb.AcquireLockRequest); ok && acquire.ConfirmsGrant {
				reply, replies = replies[0], replies[1:]
			}
			return reply, nil
		}).Lock(context.Background(), "a", LockOptions{})
		if !errors.Is(err, want) || len(replies) > 0 || err == nil && (lock.Token() != 2 || !lock.Held()) {
			t.Errorf("got %v with %d unused replies, want %v", err, len(replies), want)
		}
	}
}
