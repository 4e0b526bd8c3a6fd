// SPDX-License-Identifier: Apache-2.0

// Generates certificate chains, valid and invalid, and prints each with the verdict of x509.Verify
// as a line of JSON. The seed determines everything but the keys and the time.
package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"flag"
	"math/big"
	random "math/rand/v2"
	"os"
	"slices"
	"time"
)

// Certificates and keys are DER.
type judgedChain struct {
	Traits      []string `json:"traits"`
	Presented   [][]byte `json:"presented"`
	Trusted     [][]byte `json:"trusted"`
	Key         []byte   `json:"key"`
	Revocations []byte   `json:"revocations"`
	IsRevoked   bool     `json:"isRevoked"`
	// Go's errors; empty for an accepted chain.
	Client string `json:"client"`
	Server string `json:"server"`
	Host   string `json:"host"`
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newKeys() []crypto.Signer {
	_, edwards, _ := ed25519.GenerateKey(rand.Reader)
	keys := []crypto.Signer{
		edwards,
		must(rsa.GenerateKey(rand.Reader, 1024)),
		must(rsa.GenerateKey(rand.Reader, 2048)),
		must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)),
	}
	for range 20 {
		keys = append(keys, must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)))
	}
	return keys
}

func verdict(chain judgedChain, usage x509.ExtKeyUsage, host string) string {
	roots, intermediates := x509.NewCertPool(), x509.NewCertPool()
	for _, der := range chain.Trusted {
		if certificate, err := x509.ParseCertificate(der); err == nil {
			roots.AddCert(certificate)
		}
	}
	presented, err := x509.ParseCertificates(slices.Concat(chain.Presented...))
	if err != nil {
		return err.Error()
	}
	for _, certificate := range presented[1:] {
		intermediates.AddCert(certificate)
	}
	_, err = presented[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: intermediates, DNSName: host, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	if err != nil {
		return err.Error()
	}
	return ""
}

// As in etcd, a list revokes any presented certificate with one of its serial numbers.
func (g *generator) revoke(chain *judgedChain, presented []*issued) {
	serial := big.NewInt(1)
	if g.sometimes(30, "revoked") {
		serial = pick(g, presented...).template.SerialNumber
		chain.IsRevoked = true
	}
	list := &x509.RevocationList{
		Number: big.NewInt(1), ThisUpdate: g.now, NextUpdate: g.now.Add(time.Hour),
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: serial, RevocationTime: g.now}},
	}
	issuer := &x509.Certificate{KeyUsage: x509.KeyUsageCRLSign, SubjectKeyId: []byte{1}}
	chain.Revocations = must(x509.CreateRevocationList(rand.Reader, list, issuer, g.keys[0]))
}

func (g *generator) judgedChain() judgedChain {
	presented, trusted := g.chain()
	chain := judgedChain{Trusted: [][]byte{}, Key: must(x509.MarshalPKCS8PrivateKey(presented[0].key))}
	for _, each := range presented {
		chain.Presented = append(chain.Presented, each.der)
	}
	for _, each := range trusted {
		chain.Trusted = append(chain.Trusted, each.der)
	}
	if g.sometimes(25, "revocation list") {
		g.revoke(&chain, presented)
	}
	chain.Traits = g.traits
	chain.Client = verdict(chain, x509.ExtKeyUsageClientAuth, "")
	chain.Server = verdict(chain, x509.ExtKeyUsageServerAuth, "")
	chain.Host = verdict(chain, x509.ExtKeyUsageServerAuth, host)
	return chain
}

func main() {
	seed := flag.Uint64("seed", 1, "determines the chains")
	count := flag.Uint64("count", 2000, "number of chains")
	damaged := flag.Int("damaged", 0, "percentage of chains in which a CA has signed a damaged field")
	flag.Parse()
	keys, output := newKeys(), json.NewEncoder(os.Stdout)
	for number := range *count {
		g := generator{Rand: random.New(random.NewPCG(*seed, number)), keys: keys, now: time.Now(), traits: []string{}, damaged: *damaged}
		if err := output.Encode(g.judgedChain()); err != nil {
			panic(err)
		}
	}
}
