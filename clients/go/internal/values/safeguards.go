package values

import "sync"

// Safeguards is the setting of one client (docs/internals/clients.md, section 12). Nil is off, and logs nothing.
type Safeguards struct {
	on     bool
	logf   func(format string, arguments ...any)
	warned sync.Map
}

// Hazard describes, on one line, something that safeguards would refuse or change.
type Hazard string

// NewSafeguards takes the function that logs the warnings.
func NewSafeguards(on bool, logf func(string, ...any)) *Safeguards {
	return &Safeguards{on: on, logf: logf}
}

// On reports the setting.
func (s *Safeguards) On() bool { return s != nil && s.on }

// Warned reports whether Warn has logged the hazard.
func (s *Safeguards) Warned(hazard Hazard) bool {
	_, warned := s.warned.Load(hazard)
	return warned
}

// Warn logs each hazard once.
func (s *Safeguards) Warn(hazard Hazard) {
	if s == nil {
		return
	}
	if _, warned := s.warned.LoadOrStore(hazard, true); !warned {
		s.logf("%s. To prevent this, set Config.Safeguards or ASSENT_SAFEGUARDS=1", hazard)
	}
}

// Apply reports whether the rule against a hazard applies. If not, it warns.
func (s *Safeguards) Apply(hazard Hazard) bool {
	if !s.On() {
		s.Warn(hazard)
	}
	return s.On()
}
