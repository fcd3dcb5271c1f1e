package own

import (
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
)

// legacySteps derives the steps that this client uses, for a server that sends none. It is frozen: it depends
// on the text of those releases, and no other code may parse or compose the SQL of a branch.
func legacySteps(s *pb.BranchStatements, postgresql bool, mark string) *pb.BranchSteps {
	steps := &pb.BranchSteps{TiedToSession: !postgresql,
		Serializable: strings.Contains(strings.Join(s.Begin, ";"), "ISOLATION LEVEL SERIALIZABLE")}
	if s.Mark != "" {
		steps.OtherSessionToken = "session " + mark + " was reset"
	}
	if postgresql {
		steps.EndedToken = "the Assent transaction was ended on this connection"
		steps.Marker = "SET LOCAL assent.enlisted = 'on'"
		steps.MarkerCheck = "SELECT (CASE WHEN current_setting('assent.enlisted', true) = 'on' THEN '0' ELSE '" +
			steps.EndedToken + "' END)::int"
	}
	onPrimary := func(sql string) []string {
		switch {
		case postgresql || s.CheckPrimary == "":
			return []string{sql}
		case s.Mark == "":
			return []string{s.CheckPrimary, sql}
		}
		return []string{"BEGIN NOT ATOMIC " + s.CheckPrimary + "; " + sql + "; END"} // Only MariaDB has marks.
	}
	steps.Commit, steps.Rollback = onPrimary(s.Commit), onPrimary(s.Rollback)
	return steps
}
