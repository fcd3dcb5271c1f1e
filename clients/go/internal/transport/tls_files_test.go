package transport

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// issue writes a new self-signed certificate as the CA and the certificate, and its key. The sizes never differ.
func issue(t *testing.T, directory string) (paths [3]string, contents [3][]byte) {
	public, private, err := ed25519.GenerateKey(nil)
	check(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	check(t, err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	check(t, err)
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	contents = [3][]byte{cert, cert, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})}
	for i, name := range []string{"ca", "cert", "key"} {
		paths[i] = filepath.Join(directory, name)
		check(t, os.WriteFile(paths[i], contents[i], 0o600))
	}
	return paths, contents
}

func TestUnusableFilesKeepTheLastUsableSet(t *testing.T) {
	directory := t.TempDir()
	paths, _ := issue(t, directory)
	config, err := LoadTLS(paths[0], paths[1], paths[2])
	check(t, err)
	var logged []string
	logf := func(format string, arguments ...any) { logged = append(logged, fmt.Sprintf(format, arguments...)) }
	_, contents := issue(t, directory)
	good := currentTLS(config, logf)
	if good.RootCAs.Equal(config.RootCAs) || reflect.DeepEqual(good.Certificates, config.Certificates) {
		t.Fatal("the replacement was not read")
	}
	for i, path := range paths {
		for _, damage := range []func() error{
			func() error { return os.Truncate(path, 0) },
			func() error { return os.Remove(path) },
			func() error { return os.WriteFile(path, []byte(string(contents[i])+string(contents[i][:50])), 0o600) },
		} {
			logged = nil
			check(t, damage())
			currentTLS(config, logf)
			if kept := currentTLS(config, logf); !kept.RootCAs.Equal(good.RootCAs) || !reflect.DeepEqual(kept.Certificates, good.Certificates) {
				t.Errorf("the damaged file %s was used", path)
			}
			if len(logged) != 1 || !strings.Contains(logged[0], path) {
				t.Errorf("the warnings for %s are %q", path, logged)
			}
		}
		check(t, os.WriteFile(path, contents[i], 0o600))
	}
}

func TestChangesOfTheProgramSurviveAReplacement(t *testing.T) {
	directory := t.TempDir()
	paths, _ := issue(t, directory)
	config, err := LoadTLS(paths[0], paths[1], paths[2])
	check(t, err)
	_, other := issue(t, t.TempDir())
	config.RootCAs.AppendCertsFromPEM(other[0])
	config.Certificates = nil
	issue(t, directory)
	if current := currentTLS(config, t.Errorf); current.RootCAs != config.RootCAs || current.Certificates != nil {
		t.Error("the files have replaced the program's roots or certificates")
	}
}
