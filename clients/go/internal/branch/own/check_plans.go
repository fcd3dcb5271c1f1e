package own

const (
	// A session needs a new plan when its mark or the resource's checks change.
	checkPlansMax = 8
	// A pool that resets its connections removes the plans each time.
	planLossesMax = 3
	// A lost plan fails the statement that executes it, which must not fail the transaction.
	checkSavepoint = "SAVEPOINT assent_check"
	undefinedPlan  = "26000"
)

// checkPlans are the prepared statements that save a PostgreSQL session from planning each check before PREPARE
// TRANSACTION. They are defined and executed in SQL, so they are sent in one text with that statement.
type checkPlans struct {
	names  map[string]string // By text.
	losses int
}

// sqlFor returns a text with the result of BranchSteps.prepare_check_plan, or "" if the plain check must run.
func (p *checkPlans) sqlFor(plan, argument string) string {
	name, defined := p.names[plan]
	if plan == "" || p.losses >= planLossesMax || !defined && len(p.names) >= checkPlansMax {
		return ""
	}
	definition := ""
	if !defined {
		name = "assent_" + NewID()
		if p.names == nil {
			p.names = map[string]string{}
		}
		p.names[plan], definition = name, "PREPARE "+name+"(text) AS "+plan+"; "
	}
	return checkSavepoint + "; " + definition + "EXECUTE " + name + "('" + argument + "')"
}

// lose follows DEALLOCATE ALL or DISCARD ALL.
func (p *checkPlans) lose() { *p = checkPlans{losses: p.losses + 1} }
