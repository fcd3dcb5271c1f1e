package own

import (
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
)

// vote is a session's vote for its own branch (docs/internals/protocols.md 5.1).
type vote struct {
	verifier verifier
	shown    bool   // The session has shown its mark in this branch.
	token    string // Completes the evidence.
}

// OfferVote is called before Begin or AddBranch.
func (b *Branch) OfferVote() {
	if b.session.Tells || !b.session.PostgreSQL {
		b.Held.Mark, b.Held.Tells = b.session.mark, b.session.Tells
	}
}

// LeaveVoteToAgent is called before a registration. It undoes OfferVote.
func (b *Branch) LeaveVoteToAgent(finisher pb.Finisher) {
	b.Held.Mark, b.Held.Tells, b.Held.Finisher = "", false, finisher
}

// Verified reports whether an agent has verified an earlier branch of this session.
func (b *Branch) Verified() bool { return b.session.evidence[b.vote.verifier] != "" }

// told takes the result of a statement that returns the mark and a token.
func (b *Branch) told(value string) {
	mark, token, _ := strings.Cut(value, " ")
	b.vote.shown, b.vote.token = mark != "" && mark == b.session.mark, token
	if b.vote.shown {
		b.session.marked = true
	} else if b.session.marked {
		b.session.loseMark()
	}
}

// Verify stores the evidence that the agent's vote has produced for the session's later votes.
func (b *Branch) Verify(laterEvidence string) {
	if b.state != prepared || !b.vote.shown || laterEvidence == "" {
		return
	}
	if b.session.evidence == nil || len(b.session.evidence) > 16 { // Closed clients leave their entries.
		b.session.evidence = map[verifier]string{}
	}
	b.session.evidence[b.vote.verifier] = laterEvidence
}

// Ticket returns nil if the agent has to vote, or if the branch is not registered.
func (b *Branch) Ticket() *pb.Ticket {
	if b.GID == "" {
		return nil
	} else if !b.used {
		return &pb.Ticket{Gid: b.GID, ReadOnly: true}
	}
	if !b.vote.shown || !b.Verified() {
		return nil
	}
	b.session.markLosses = 0
	return &pb.Ticket{Gid: b.GID, Evidence: strings.Replace(b.session.evidence[b.vote.verifier], "{}", b.vote.token, 1)}
}
