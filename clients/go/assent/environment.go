package assent

import (
	"crypto/tls"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
)

const (
	coordinatorsVariable = "ASSENT_COORDINATORS"
	agentsVariable       = "ASSENT_AGENTS"
	safeguardsVariable   = "ASSENT_SAFEGUARDS"
	hostsVariable        = "ASSENT_PROPAGATE_TO"
	serviceVariable      = "ASSENT_SERVICE"
	lockTimeoutVariable  = "ASSENT_JOIN_LOCK_TIMEOUT_MS"
	caVariable           = "ASSENT_TLS_CA_FILE"
	certVariable         = "ASSENT_TLS_CERT_FILE"
	keyVariable          = "ASSENT_TLS_KEY_FILE"
	serverNameVariable   = "ASSENT_TLS_SERVER_NAME"
)

// readEnvironment supplies the settings that the program has omitted (docs/internals/clients.md, section 6).
func (c *Config) readEnvironment() error {
	switch value := strings.TrimSpace(os.Getenv(safeguardsVariable)); strings.ToLower(value) {
	case "1", "true":
		c.Safeguards = true
	case "", "0", "false":
	default:
		return values.Invalid("%s is %q: set it to 1 or 0", safeguardsVariable, value)
	}
	if err := c.readService(); err != nil {
		return err
	}
	agents := strings.TrimSpace(os.Getenv(agentsVariable))
	if agents != "" && len(c.Agents)+len(c.ResourceAgents)+len(c.ResourceAgentLists) == 0 {
		if err := c.readAgents(agents); err != nil {
			return values.Invalid("%s: %v", agentsVariable, err)
		}
	}
	value, set := os.LookupEnv(coordinatorsVariable)
	if !set || len(c.Coordinators) > 0 {
		return nil // The TLS variables may be those of another cluster.
	}
	c.Coordinators = trimmed(strings.Split(value, ","))
	for _, address := range c.Coordinators {
		if err := transport.CheckAddress(address); err != nil {
			return values.Invalid("%s: coordinator %v", coordinatorsVariable, err)
		}
	}
	if c.TLS != nil {
		return nil
	}
	config, err := environmentTLS()
	if config == nil {
		return err
	}
	if c.AgentTLS == nil {
		c.AgentTLS = config.Clone()
	}
	c.TLS, config.ServerName = config, os.Getenv(serverNameVariable)
	return nil
}

func (c *Config) readService() error {
	if c.Service == "" {
		c.Service = strings.TrimSpace(os.Getenv(serviceVariable))
		if err := checkText(serviceVariable, c.Service, serviceBytesMax); err != nil {
			return err
		}
	}
	value := strings.TrimSpace(os.Getenv(lockTimeoutVariable))
	if c.JoinLockTimeout != 0 || value == "" {
		return nil
	}
	ms, err := strconv.ParseUint(value, 10, 32)
	if c.JoinLockTimeout = time.Duration(ms) * time.Millisecond; err != nil || c.JoinLockTimeout > lockTimeoutMax {
		return values.Invalid("%s is %s: set it to a number of milliseconds up to %d, or to 0 for the database's limit",
			lockTimeoutVariable, quote(value), lockTimeoutMax.Milliseconds())
	}
	if ms == 0 {
		c.JoinLockTimeout = -1
	}
	return nil
}

// hosts parses PropagateTo, or else its variable.
func (c *Config) hosts() (values.Hosts, error) {
	source, entries := "PropagateTo", c.PropagateTo
	if entries == nil {
		source, entries = hostsVariable, strings.Split(os.Getenv(hostsVariable), ",")
	}
	hosts, err := values.ParseHosts(entries)
	if err != nil {
		return nil, values.Invalid("%s: %v", source, err)
	}
	return hosts, nil
}

func (c *Config) readAgents(value string) error {
	c.Agents, c.ResourceAgentLists = nil, map[string][]string{}
	for _, entry := range trimmed(strings.Split(value, ",")) {
		resource, address, named := strings.Cut(entry, "=")
		switch resource, address = strings.TrimSpace(resource), strings.TrimSpace(address); {
		case !named || strings.HasPrefix(entry, "unix:"):
			address, c.Agents = entry, append(c.Agents, entry)
		case resource == "":
			return fmt.Errorf("%q names no resource; use RESOURCE=HOST:PORT", entry)
		default:
			c.ResourceAgentLists[resource] = append(c.ResourceAgentLists[resource], address)
		}
		if err := transport.CheckAddress(address); err != nil {
			return fmt.Errorf("agent %w", err)
		}
	}
	return nil
}

// environmentTLS returns nil if no TLS variable is set.
func environmentTLS() (*tls.Config, error) {
	for _, needs := range [][2]string{{certVariable, caVariable}, {keyVariable, caVariable},
		{serverNameVariable, caVariable}, {certVariable, keyVariable}, {keyVariable, certVariable}} {
		if os.Getenv(needs[0]) != "" && os.Getenv(needs[1]) == "" {
			return nil, values.Invalid("%s is set without %s: set both or neither", needs[0], needs[1])
		}
	}
	if os.Getenv(caVariable) == "" {
		return nil, nil
	}
	if _, err := LoadTLS(os.Getenv(caVariable), "", ""); err != nil {
		return nil, fmt.Errorf("%w; check %s", err, caVariable)
	}
	config, err := LoadTLS(os.Getenv(caVariable), os.Getenv(certVariable), os.Getenv(keyVariable))
	if err != nil {
		return nil, fmt.Errorf("%w; check %s and %s", err, certVariable, keyVariable)
	}
	return config, nil
}
