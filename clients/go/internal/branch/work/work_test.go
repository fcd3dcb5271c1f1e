package work

import (
	"context"
	"errors"
	"testing"

	"assent.example/assent.git/clients/go/internal/values"
)

func start(t *testing.T, s *Set) *Operation {
	op, err := s.Start(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return op
}

func TestWaiterDoesNotRunAfterAFailure(t *testing.T) {
	var s Set
	var turn Turn
	first, second, failure := start(t, &s), start(t, &s), errors.New("first")
	if err := first.Take(&turn, "db"); err != nil {
		t.Fatal(err)
	}
	taken := make(chan error)
	go func() { taken <- second.Take(&turn, "db") }()
	first.End(failure)
	if err := <-taken; !errors.Is(err, failure) {
		t.Fatalf("the waiter got %v", err)
	}
	second.End(errors.New("second"))
	if running, got := s.Seal(); running || got != failure {
		t.Fatalf("Seal returned %v and %v", running, got)
	}
}

func TestRowsThatArriveAfterTheInterruptionAreClosed(t *testing.T) {
	var s Set
	op := start(t, &s)
	if err := op.Take(&Turn{}, "db"); err != nil {
		t.Fatal(err)
	}
	if running, _ := s.Seal(); !running {
		t.Fatal("Seal missed the operation")
	}
	if _, err := s.Start(context.Background()); err != values.ErrTxDone {
		t.Fatalf("a late operation got %v", err)
	}
	s.Interrupt()
	<-op.Context().Done()
	op.Hold(func() { op.End(nil) }, nil)
	<-s.Idle()
}
