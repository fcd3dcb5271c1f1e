package transport

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
)

func TestConcurrentCallersShareALookupOfAgents(t *testing.T) {
	for _, c := range []struct {
		agents      uint32
		named, want string
		refusal     refusal
	}{
		{0, "", "", neverSent},
		{1, "", "local:1", unknownResource},
		{1, "db:2 unix:2 bad", "db:2", notRefused},
		{1, "db:1", "db:1 local:1", notRefused},
		{2, "db:2", "db:2 local:1", notRefused},
	} {
		lookups := 0
		directory := NewAgentDirectory(func(_ context.Context, call Call) *Failure {
			lookups++
			call.Reply.(*pb.GetStatusReply).Resources = []*pb.ResourceStatus{
				{Name: "pg", Agents: c.agents, AgentAddresses: strings.Fields(c.named)}}
			return nil
		}, []string{"local:1"})
		var callers sync.WaitGroup
		for range 4 {
			callers.Go(func() {
				directory.update(context.Background(), time.Time{}, "", time.Now().Add(time.Hour))
			})
		}
		callers.Wait()
		addresses, missing := directory.find("pg")
		got := notRefused
		if missing != nil {
			got = refusalOf(missing, nil)
		}
		if strings.Join(addresses, " ") != c.want || got != c.refusal || lookups != 1 {
			t.Errorf("%+v: got %v and refusal %d after %d lookups", c, addresses, got, lookups)
		}
	}
}
