package own

import "assent.example/assent.git/clients/go/internal/branch/sqltext"

// savepoint is a savepoint that exists in the session.
type savepoint struct {
	name     string
	messages int  // The length of guard.noted.
	internal bool // It belongs to undo points. The other fields are for those that the application sets.
	tx       *Tx  // Nil outside a Tx.
	at       int  // As in undoPoint.
	since    checkpoint
}

// savepointStack follows the savepoints of the session, including the application's.
type savepointStack []*savepoint

// index returns the position of the latest savepoint with that name, or -1.
func (s savepointStack) index(name string) int {
	i := len(s) - 1
	for i >= 0 && s[i].name != name {
		i--
	}
	return i
}

func (s savepointStack) find(name string) *savepoint {
	if i := s.index(name); i >= 0 {
		return s[i]
	}
	return nil
}

// track follows a command that has succeeded. A new savepoint is a copy of origin.
func (s *savepointStack) track(command sqltext.Command, origin savepoint) {
	if command.Verb == sqltext.Savepoint {
		origin.name = command.Name
		*s = append(*s, &origin)
		return
	}
	kept := s.index(command.Name) + 1
	if kept > 0 && command.Verb == sqltext.Release {
		kept--
	}
	*s = (*s)[:kept]
}
