package stubs

import (
	"context"
	"strings"
	"testing"

	assent "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Go reads an error's code, message and details from one google.rpc.Status.
func TestErrorHasCodeMessageAndDetails(t *testing.T) {
	all, agents := cluster()
	begin := func() (reply *assent.BeginReply, err error) {
		err = all.ask(func(ctx context.Context, one assent.TransactionServiceClient) (_ bool, err error) {
			reply, err = one.Begin(ctx, &assent.BeginRequest{ClientKey: "go", TimeoutMs: 3_600_000})
			return true, err
		})
		return reply, err
	}
	first, err := begin()
	if err != nil {
		t.Fatal(err)
	}
	_, inUse := begin()
	_, unknown := assent.NewBranchServiceClient(dial(agents[0])).Open(context.Background(),
		&assent.OpenRequest{Gtrid: first.Gtrid, Resource: "nothing", OpenId: "1"})
	for _, one := range []struct {
		err    error
		code   codes.Code
		says   string
		reason assent.Reason
		gtrid  string
	}{
		{inUse, codes.AlreadyExists, "client_key", assent.Reason_REASON_KEY_IN_USE, first.Gtrid},
		{unknown, codes.NotFound, "bank_pg", assent.Reason_REASON_UNKNOWN_RESOURCE, ""},
	} {
		got := status.Convert(one.err)
		if got.Code() != one.code || !strings.Contains(got.Message(), one.says) {
			t.Errorf("%v, not %v with %q", one.err, one.code, one.says)
		}
		if got := detail(one.err); got.GetReason() != one.reason || got.GetGtrid() != one.gtrid {
			t.Errorf("%v: its details are %v, not %v %q", one.err, got, one.reason, one.gtrid)
		}
	}
}

func TestRefusedStatementHasTheCodeOfItsDatabase(t *testing.T) {
	all, agents := cluster()
	for i, one := range []struct{ resource, code string }{{"bank_pg", "42703"}, {"bank_my", "1054/42S22"}} {
		agent := assent.NewBranchServiceClient(dial(agents[i]))
		_, outcome, err := all.transact(work{agent, one.resource, []*assent.Statement{statement("SELECT nonsense")}})
		if outcome != assent.Outcome_OUTCOME_ABORTED || !strings.Contains(err.Error(), "("+one.code+")") {
			t.Errorf("%s: %v, %v; not ABORTED with %s", one.resource, outcome, err, one.code)
		}
	}
}
