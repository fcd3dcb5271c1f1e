package transaction

import (
	"context"
	"testing"
	"time"
)

var background = context.Background()

func take(t *testing.T, p *Parking[string], want string) {
	t.Helper()
	if got, err := p.Take(background, 0); got != want || err != nil {
		t.Fatalf("got %q and %v, want %q", got, err, want)
	}
}

func TestParkingWithoutSessionsEndsWithItsLastCall(t *testing.T) {
	table := Parkings[string]{Stopping: background}
	first, second := table.Enter("t"), table.Enter("t")
	first.Leave()
	if first != second || first.Context().Err() != nil || table.Enter("other") == first {
		t.Fatal("each transaction must have one parking while a call runs")
	}
	second.Leave()
	if next := table.Enter("t"); next.ID == first.ID {
		t.Fatal("an id is used again")
	}
}

func TestParkingPassesItsSessionsOn(t *testing.T) {
	table := Parkings[string]{Stopping: background}
	sessions := ""
	var p *Parking[string]
	for _, call := range []string{"a", "b"} {
		p = table.Enter("t")
		take(t, p, sessions)
		if _, err := p.Take(background, time.Millisecond); err != ErrTurnKept {
			t.Fatalf("a second call got %v", err)
		}
		if sessions += call; p.Give(sessions, true) != (call == "a") {
			t.Fatal("only the first call must start the holder")
		}
		p.Leave()
	}
	if got, intact := p.Seize(); got != "ab" || !intact {
		t.Fatalf("the holder got %q, %v", got, intact)
	}
	if _, err := p.Take(background, 0); err != ErrParkingEnded || len(table.all) != 0 {
		t.Fatalf("a late call got %v, and %d parkings remain", err, len(table.all))
	}
}

func TestEndedParkingGoesOnlyToItsHolder(t *testing.T) {
	table := Parkings[string]{Stopping: background}
	p := table.Enter("t")
	take(t, p, "")
	p.End()
	next := table.Enter("t")
	if !p.Give("a", true) || next == p {
		t.Fatal("the sessions need a holder, and the next call another parking")
	}
	for range 20 { // Both the turn and the end are ready.
		if _, err := p.Take(background, 0); err != ErrParkingEnded {
			t.Fatalf("a call got %v", err)
		}
	}
	p.Leave()
	if got, intact := p.Seize(); got != "a" || intact || table.Enter("t") != next {
		t.Fatalf("the holder got %q, %v", got, intact)
	}
}
