package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"

	utls "github.com/refraction-networking/utls"
)

// allowLegacyServers adds the TLS 1.2 features that OpenSSL's clients accept and Go's defaults omit: RSA key exchange,
// AES-CBC with SHA-256, and renegotiation to request a client certificate. HTTP/2 forbids them (RFC 9113 §9.2).
func allowLegacyServers(config *tls.Config) *tls.Config {
	config.CipherSuites = compatibleSuites()
	config.Renegotiation = tls.RenegotiateOnceAsClient
	return config
}

var compatibleSuites = sync.OnceValue(func() (ids []uint16) {
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if !suite.Insecure || strings.Contains(suite.Name, "_AES_") {
			ids = append(ids, suite.ID)
		}
	}
	return ids
})

// dialTLS opens a TLS connection. If the server rejects the handshake, a second connection offers the cipher suites that
// crypto/tls does not implement. The dialer must close its connections, as that of dialUntil does.
func dialTLS(ctx context.Context, dial dialFunc, address string, config *tls.Config) (net.Conn, error) {
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}

	secure := tls.Client(conn, config)
	rejection := secure.HandshakeContext(ctx)
	if !isHandshakeFailure(rejection) || config.MinVersion > tls.VersionTLS12 {
		return secure, rejection
	}

	// A server may handle only one connection at a time.
	_ = conn.Close()
	conn, err = dial(ctx, "tcp", address)
	if err != nil {
		return nil, rejection
	}
	return handshakeAES256CBC(ctx, conn, config)
}

// isHandshakeFailure reports whether the server sent the handshake_failure alert.
func isHandshakeFailure(err error) bool {
	const handshakeFailure = tls.AlertError(40)
	return isAlert(err, handshakeFailure)
}

// isAlert reports whether the server sent an alert. A received alert has no exported type.
func isAlert(err error, want tls.AlertError) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return ok && alert.Op == "remote error" && alert.Err.Error() == want.Error()
}

var enableAES256CBC = sync.OnceFunc(utls.EnableWeakCiphers)

// handshakeAES256CBC negotiates TLS 1.2 with AES-256-CBC and a SHA-2 MAC.
func handshakeAES256CBC(ctx context.Context, conn net.Conn, config *tls.Config) (net.Conn, error) {
	enableAES256CBC()

	converted := &utls.Config{
		ServerName: config.ServerName, RootCAs: config.RootCAs, InsecureSkipVerify: config.InsecureSkipVerify,
		VerifyConnection: func(state utls.ConnectionState) error {
			return config.VerifyConnection(tls.ConnectionState{PeerCertificates: state.PeerCertificates, VerifiedChains: state.VerifiedChains})
		},
	}
	for _, c := range config.Certificates {
		converted.Certificates = append(converted.Certificates, utls.Certificate{Certificate: c.Certificate, PrivateKey: c.PrivateKey})
	}

	secure := utls.UClient(conn, converted, utls.HelloCustom)
	err := secure.ApplyPreset(helloAES256CBC())
	if err == nil {
		err = secure.HandshakeContext(ctx)
	}

	// tlsReason knows only the errors of crypto/tls.
	if bad, ok := errors.AsType[*utls.CertificateVerificationError](err); ok {
		err = &tls.CertificateVerificationError{Err: bad.Err}
	}
	return secure, err
}

// helloAES256CBC returns a ClientHello that offers only the cipher suites that crypto/tls lacks.
func helloAES256CBC() *utls.ClientHelloSpec {
	return &utls.ClientHelloSpec{
		TLSVersMin: utls.VersionTLS12, TLSVersMax: utls.VersionTLS12,
		CipherSuites: []uint16{
			utls.DISABLED_TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384, utls.DISABLED_TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384,
			utls.DISABLED_TLS_RSA_WITH_AES_256_CBC_SHA256,
		},
		Extensions: []utls.TLSExtension{
			&utls.SNIExtension{}, &utls.ExtendedMasterSecretExtension{}, &utls.RenegotiationInfoExtension{},
			&utls.SupportedCurvesExtension{Curves: []utls.CurveID{utls.X25519, utls.CurveP256, utls.CurveP384, utls.CurveP521}},
			&utls.SupportedPointsExtension{SupportedPoints: []uint8{0}}, // uncompressed
			&utls.SignatureAlgorithmsExtension{SupportedSignatureAlgorithms: []utls.SignatureScheme{
				utls.ECDSAWithP256AndSHA256, utls.ECDSAWithP384AndSHA384, utls.ECDSAWithP521AndSHA512,
				utls.PSSWithSHA256, utls.PKCS1WithSHA256, utls.PKCS1WithSHA384, utls.PKCS1WithSHA512,
			}},
		},
	}
}
