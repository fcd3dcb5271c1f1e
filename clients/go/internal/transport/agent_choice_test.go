package transport

import (
	"fmt"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc/codes"
)

func TestNotActiveIsARefusalOnlyOfARegisteredBranch(t *testing.T) {
	failure := &Failure{Code: codes.FailedPrecondition, Answered: true,
		Detail: &pb.ErrorDetail{Reason: pb.Reason_REASON_NOT_ACTIVE}}
	for gid, want := range map[string]refusal{"": notRefused, "g": notHolder} {
		if got := refusalOf(failure, &pb.OpenRequest{Gid: gid}); got != want {
			t.Errorf("gid %q: got %d, want %d", gid, got, want)
		}
	}
}

func TestAgentIsPreferredForOneResourceAndAvoidedForAll(t *testing.T) {
	choice := agentChoice{byResource: map[string][]string{"given": {"d"}}, others: []string{"a", "b", "c"}}
	choice.prefer("found", "c")
	choice.avoid("a")
	got := fmt.Sprint(choice.candidates("given"), choice.candidates("found"), choice.candidates("new"))
	if want := "[d] [c b a] [b c a]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
