package assent

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/testsupport/vectors"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

type statusVector struct {
	Outcome            string
	Applied, Heuristic bool
}

func (v statusVector) commitReply() *pb.CommitReply {
	reply := &pb.CommitReply{Outcome: pb.Outcome(pb.Outcome_value["OUTCOME_"+v.Outcome]), Applied: v.Applied, Heuristic: v.Heuristic}
	if v.Outcome == "COMMITTED" && !v.Applied {
		reply.Pending = []*pb.PendingBranch{{Gid: "g"}}
	}
	return reply
}

func (v *statusVector) getReply() (proto.Message, error) {
	if v == nil {
		return nil, status.Error(codes.Unavailable, "no answer")
	}
	view := &pb.Transaction{Outcome: v.commitReply().Outcome}
	if v.Heuristic {
		view.State = pb.State_STATE_HEURISTIC
	}
	if !v.Applied {
		view.Branches = []*pb.Branch{{Gid: "g", State: pb.BranchState_BRANCH_STATE_COMMITTING}}
	}
	return &pb.GetReply{Transaction: view}, nil
}

func TestOutcomeVectors(t *testing.T) {
	results := map[string]error{"COMMITTED": nil, "ABORTED": ErrAborted, "UNKNOWN": ErrOutcomeUnknown, "VIOLATED": ErrAtomicityViolated}
	for _, v := range vectors.Read[struct {
		Name, Result  string
		Reply         statusVector
		Verdict       *statusVector
		FinishError   *vectors.DatabaseError `json:"finish_error"`
		AwaitsVerdict bool                   `json:"awaits_verdict"`
	}](t, "outcomes.json") {
		db, asked, called := &scriptedDatabase{}, false, false
		if v.FinishError != nil {
			db.failures = map[string]error{"commit": v.FinishError.OfDriver(), "rollback": v.FinishError.OfDriver()}
		}
		err := scriptedClient(t, Timeouts{Commit: time.Millisecond}, func(request any) (proto.Message, error) {
			switch request := request.(type) {
			case *pb.BeginRequest:
				return scriptedBegin(), nil
			case *pb.CommitRequest:
				return v.Reply.commitReply(), nil
			case *pb.GetRequest:
				asked = true
				if got := strings.Join(request.Missing, ","); got != "g" {
					t.Errorf("%s: Get names %q as missing", v.Name, got)
				}
				return v.Verdict.getReply()
			}
			return nil, nil
		}).Run(context.Background(), func(tx *Tx) error { return tx.OnCommit(func() { called = true }) }, Using(db))
		if !errors.Is(err, results[v.Result]) || asked != v.AwaitsVerdict || called != (err == nil) {
			t.Errorf("%s: got %v; verdict requested: %t; callback run: %t", v.Name, err, asked, called)
		}
		want := "begin; marker|check; prepare" + map[string]string{"COMMITTED": "|commit", "ABORTED": "|rollback"}[v.Reply.Outcome]
		if got := strings.Join(db.sent, "|"); got != want {
			t.Errorf("%s: sent %q, want %q", v.Name, got, want)
		}
	}
}

func TestBranchWithoutACommitStepIsRefused(t *testing.T) {
	db, begun := &scriptedDatabase{}, scriptedBegin()
	begun.Branches[0].Statements.Steps.Commit = nil
	err := scriptedClient(t, Timeouts{Commit: time.Millisecond, Rollback: time.Millisecond}, func(request any) (proto.Message, error) {
		if _, ok := request.(*pb.BeginRequest); ok {
			return begun, nil
		}
		return nil, nil
	}).Run(context.Background(), func(*Tx) error { return nil }, Using(db))
	if !errors.Is(err, ErrAborted) || len(db.sent) > 0 {
		t.Errorf("got %v after %q", err, db.sent)
	}
}
