package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"sync"

	"assent.example/assent.git/clients/go/internal/values"
	"google.golang.org/grpc/credentials"
)

// tlsFiles are the PEM files behind a tls.Config of LoadTLS, which are read again for each connection.
type tlsFiles struct {
	ca, cert, key string
	first         material

	mu      sync.Mutex
	good    material
	problem string // The last one that was logged.
}

type material struct {
	roots        *x509.CertPool
	certificates []tls.Certificate
}

// filesByRoots maps the address of a tls.Config's RootCAs, which its clones share, to their *tlsFiles. A client's
// tls.Config has no callback for its roots, and no field that could carry the paths.
var filesByRoots sync.Map

func addressOf(roots *x509.CertPool) uintptr { return reflect.ValueOf(roots).Pointer() }

// LoadTLS reads PEM files. A Dialer with the result, or with a clone of it, follows their changes.
func LoadTLS(caFile, certFile, keyFile string) (*tls.Config, error) {
	first, err := (&tlsFiles{ca: caFile, cert: certFile, key: keyFile}).load()
	if err != nil {
		return nil, err
	}
	roots := first.roots.Clone()
	filesByRoots.Store(addressOf(roots),
		&tlsFiles{ca: absolute(caFile), cert: absolute(certFile), key: absolute(keyFile), first: first, good: first})
	runtime.SetFinalizer(roots, func(unused *x509.CertPool) { filesByRoots.Delete(addressOf(unused)) })
	return &tls.Config{RootCAs: roots, Certificates: append([]tls.Certificate(nil), first.certificates...),
		MinVersion: tls.VersionTLS12}, nil
}

func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil && path != "" {
		return full
	}
	return path
}

func (f *tlsFiles) load() (m material, _ error) {
	pem, err := f.readFile(f.ca)
	if err != nil {
		return m, values.Invalid("the CA file cannot be read: %v", err)
	}
	if m.roots = x509.NewCertPool(); !m.roots.AppendCertsFromPEM(pem) {
		return m, values.Invalid("the CA file %q contains no PEM certificate", f.ca)
	}
	if f.cert == "" && f.key == "" {
		return m, nil
	}
	pair, err := f.loadPair()
	if err != nil {
		return m, values.Invalid("the certificate %q and key %q cannot be loaded: %v", f.cert, f.key, err)
	}
	m.certificates = []tls.Certificate{pair}
	return m, nil
}

func (f *tlsFiles) loadPair() (tls.Certificate, error) {
	cert, err := f.readFile(f.cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := f.readFile(f.key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// readFile refuses a replacement that ends in the middle of a certificate, which the parsers would skip.
func (f *tlsFiles) readFile(path string) ([]byte, error) {
	pem, err := os.ReadFile(path)
	if f.good.roots != nil && bytes.LastIndex(pem, []byte("-----BEGIN")) > bytes.LastIndex(pem, []byte("-----END")) {
		return nil, fmt.Errorf("%q is incomplete", path)
	}
	return pem, err
}

// read returns the last usable content while the files are unusable, as in the middle of a replacement.
func (f *tlsFiles) read(logf func(string, ...any)) material {
	f.mu.Lock()
	defer f.mu.Unlock()
	if loaded, err := f.load(); err == nil {
		f.good, f.problem = loaded, ""
	} else if err.Error() != f.problem {
		f.problem = err.Error()
		logf("the client keeps its previous certificates: %v", err)
	}
	return f.good
}

// currentTLS returns the configuration for a new connection. Roots or certificates that the program has changed stay.
func currentTLS(config *tls.Config, logf func(string, ...any)) *tls.Config {
	found, fromFiles := filesByRoots.Load(addressOf(config.RootCAs))
	if !fromFiles {
		return config
	}
	files, current := found.(*tlsFiles), config.Clone()
	latest := files.read(logf)
	if config.RootCAs.Equal(files.first.roots) {
		current.RootCAs = latest.roots
	}
	if reflect.DeepEqual(config.Certificates, files.first.certificates) {
		current.Certificates = latest.certificates
	}
	return current
}

// renewedTLS is gRPC's TLS, with currentTLS for each handshake.
type renewedTLS struct {
	credentials.TransportCredentials
	config *tls.Config
	logf   func(string, ...any)
}

func newRenewedTLS(config *tls.Config, logf func(string, ...any)) credentials.TransportCredentials {
	return renewedTLS{credentials.NewTLS(config), config.Clone(), logf}
}

func (r renewedTLS) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(currentTLS(r.config, r.logf)).ClientHandshake(ctx, authority, conn)
}

func (r renewedTLS) Clone() credentials.TransportCredentials { return newRenewedTLS(r.config, r.logf) }
