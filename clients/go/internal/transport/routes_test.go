package transport

import (
	"fmt"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
)

func redirect(leader string) *Failure {
	return &Failure{Answered: true, Detail: &pb.ErrorDetail{Leader: leader}}
}

func TestUnreachableHintDoesNotHideTheLeader(t *testing.T) {
	r, tried := newRoutes([]string{"a:1", "b:1", "c:1"}), map[string]bool{}
	var visited []string
	for address := r.first(FirstGroup); !tried[address]; {
		visited, tried[address] = append(visited, address), true
		failure := redirect("hint:1")
		if address == "hint:1" {
			failure = &Failure{}
		}
		address = r.failed(address, failure, tried)
	}
	if got := fmt.Sprint(visited); got != "[a:1 hint:1 b:1 c:1]" {
		t.Fatal(got)
	}
}

func TestSilentNodeIsNotTriedFirstAgain(t *testing.T) {
	r := newRoutes([]string{"a:1", "b:1"})
	r.answered("0001", "a:1", 2)
	r.failed("a:1", &Failure{}, map[string]bool{"a:1": true})
	if begin, commit := r.first(AnyGroup), r.first("0001"); begin != "b:1" || commit != "b:1" {
		t.Fatal(begin, commit)
	}
}

func TestHintsAreLimited(t *testing.T) {
	r := newRoutes([]string{"a:1"})
	for port := range 100 {
		r.failed("a:1", redirect(fmt.Sprint("hint:", port)), nil)
	}
	if len(r.addresses) != 1+NodesMax || r.addresses[0] != "a:1" {
		t.Fatal(r.addresses)
	}
}
