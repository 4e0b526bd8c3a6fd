// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"math/big"
	random "math/rand/v2"
	"net"
	"net/url"
	"slices"
	"time"
)

const host = "a.etcd.test"

type generator struct {
	*random.Rand
	keys   []crypto.Signer
	now    time.Time
	traits []string
	// How many of 100 leaves have a damaged field; a tenth as many intermediate CAs have one.
	damaged int
}

type issued struct {
	template x509.Certificate
	key      crypto.Signer
	der      []byte
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g *generator) sometimes(percent int, trait string) bool {
	if g.IntN(100) >= percent {
		return false
	}
	g.traits = append(g.traits, trait)
	return true
}

func (g *generator) serial() *big.Int { return big.NewInt(2 + g.Int64N(1<<62)) }

func (g *generator) keyID() []byte { return g.serial().Bytes() }

func tagged(tag int, isCompound bool, content ...[]byte) []byte {
	value := asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: tag, IsCompound: isCompound, Bytes: slices.Concat(content...)}
	return must(asn1.Marshal(value))
}

func sequence(content ...[]byte) []byte {
	return must(asn1.Marshal(asn1.RawValue{Tag: asn1.TagSequence, IsCompound: true, Bytes: slices.Concat(content...)}))
}

func extend(c *x509.Certificate, isCritical bool, value []byte, id ...int) {
	c.ExtraExtensions = append(c.ExtraExtensions, pkix.Extension{Id: id, Critical: isCritical, Value: value})
}

func name(text string) []byte { return must(asn1.Marshal(pkix.Name{CommonName: text}.ToRDNSequence())) }

// A leaf, the certificates that it is sent with, and the trusted ones.
func (g *generator) chain() (presented, trusted []*issued) {
	root := g.issue(g.authority("root"), pick(g, g.keys...), nil)
	if g.sometimes(4, "version 1 root") {
		root.toVersion1(root.key)
	}
	trusted = []*issued{root}
	if g.sometimes(15, "renewed root") {
		trusted = append(trusted, g.renew(root, nil))[g.IntN(2):]
	}
	if g.sometimes(10, "another root of that name") {
		trusted = slices.Insert(trusted, 0, g.issue(g.authority("root"), pick(g, g.keys...), nil))
	}
	if g.sometimes(4, "untrusted root") {
		trusted = []*issued{g.issue(g.authority(pick(g, "root", "other")), pick(g, g.keys...), nil)}
	}
	if g.sometimes(10, "root is sent") {
		presented = append(presented, root)
	}
	parent := root
	for level := range pick(g, 0, 0, 1, 1, 2, 3) {
		next := g.issue(g.authority(pick(g, "root", fmt.Sprint("ca", level), fmt.Sprint("ca", level))), pick(g, g.keys...), parent)
		if g.sometimes(2, "version 1 intermediate") {
			next.toVersion1(parent.key)
		} else if g.sometimes(g.damaged/10, "damaged field") {
			g.damage(next, parent.key)
		}
		if !g.sometimes(5, "missing intermediate") {
			presented = append(presented, next)
		}
		if g.sometimes(10, "renewed intermediate") {
			presented = append(presented, g.renew(next, parent))
		}
		if g.sometimes(12, "cross-signed") {
			other := g.issue(g.authority("cross"), pick(g, g.keys...), nil)
			presented = append(presented, g.renew(next, other), g.renew(other, next))
			trusted = append(trusted, other)[g.IntN(2):]
		}
		if g.sometimes(5, "trusted intermediate") {
			trusted = []*issued{next}
		}
		parent = next
	}
	leaf := g.issue(g.leaf(), pick(g, g.keys...), parent)
	if g.sometimes(3, "version 1 leaf") {
		leaf.toVersion1(parent.key)
	} else if g.sometimes(g.damaged, "damaged field") {
		g.damage(leaf, parent.key)
	}
	if g.sometimes(3, "trusted leaf") {
		trusted = []*issued{leaf}
	}
	if g.sometimes(2, "leaf is a renewed root") {
		leaf = g.renew(root, nil)
	}
	slices.Reverse(presented)
	if g.sometimes(20, "shuffled") {
		g.Shuffle(len(presented), func(i, j int) { presented[i], presented[j] = presented[j], presented[i] })
	}
	return slices.Insert(presented, 0, leaf), trusted
}

// The same name and key, with other fields.
func (g *generator) renew(old, parent *issued) *issued {
	template := g.authority(old.template.Subject.CommonName)
	if g.IntN(2) == 0 {
		template.SubjectKeyId = old.template.SubjectKeyId
	}
	return g.issue(template, old.key, parent)
}

func (g *generator) common(subject string) x509.Certificate {
	c := x509.Certificate{
		SerialNumber: g.serial(), Subject: pkix.Name{CommonName: subject}, SubjectKeyId: g.keyID(),
		NotBefore: g.now.Add(-48 * time.Hour), NotAfter: g.now.AddDate(pick(g, 1, 100), 0, 0), MaxPathLen: -1,
	}
	if g.sometimes(2, "expired") {
		c.NotAfter = g.now.Add(-time.Hour)
	} else if g.sometimes(1, "not valid yet") {
		c.NotBefore = g.now.Add(24 * time.Hour)
	}
	if g.sometimes(15, "extended key usage") {
		client, server := x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth
		c.ExtKeyUsage = pick(g, [][]x509.ExtKeyUsage{
			{client}, {server}, {client, server}, {server, client}, {x509.ExtKeyUsageAny},
			{x509.ExtKeyUsageCodeSigning}, {x509.ExtKeyUsageNetscapeServerGatedCrypto},
		}...)
	}
	if g.sometimes(4, "unknown extension") {
		extend(&c, g.IntN(2) == 0, sequence(), 1, 2, 3, 4)
	}
	if g.sometimes(4, "Netscape type") {
		extend(&c, g.IntN(4) == 0, []byte{3, 2, 0, pick[byte](g, 0x80, 0x40, 0x10)}, 2, 16, 840, 1, 113730, 1, 1)
	}
	if g.sometimes(4, "policy") {
		extend(&c, g.IntN(2) == 0, sequence(sequence(must(asn1.Marshal(asn1.ObjectIdentifier{1, 2, 3})))), 2, 5, 29, 32)
	}
	if g.sometimes(10, "addresses of the CA") {
		c.OCSPServer, c.IssuingCertificateURL = []string{"http://o.test"}, []string{"http://i.test"}
		c.CRLDistributionPoints = []string{"http://c.test/1"}
	}
	if g.sometimes(1, "explicit policy") {
		extend(&c, true, sequence(tagged(0, false, []byte{pick[byte](g, 0, 5)})), 2, 5, 29, 36)
	}
	return c
}

func (g *generator) authority(subject string) x509.Certificate {
	c := g.common(subject)
	c.BasicConstraintsValid, c.IsCA = true, true
	c.KeyUsage = pick(g, 0, x509.KeyUsageCertSign, x509.KeyUsageCertSign|x509.KeyUsageDigitalSignature)
	if g.sometimes(3, "no CA") {
		c.BasicConstraintsValid, c.IsCA = g.IntN(2) == 0, false
	} else if g.sometimes(15, "path length") {
		c.MaxPathLen, c.MaxPathLenZero = g.IntN(3), true
	}
	if g.sometimes(2, "may not sign") {
		c.KeyUsage = pick(g, x509.KeyUsageCRLSign, x509.KeyUsageDecipherOnly)
	}
	if g.sometimes(5, "CA with names") {
		g.addNames(&c)
	}
	if g.sometimes(20, "name constraints") {
		g.addConstraints(&c)
	}
	return c
}

func (g *generator) leaf() x509.Certificate {
	c := g.common(pick(g, "leaf", "leaf", "root", host, "b.other.test"))
	c.BasicConstraintsValid = g.IntN(2) == 0
	c.IsCA = c.BasicConstraintsValid && g.IntN(8) == 0
	c.KeyUsage = pick(g, 0, x509.KeyUsageDigitalSignature, x509.KeyUsageKeyEncipherment|x509.KeyUsageDataEncipherment, x509.KeyUsageCertSign)
	if g.sometimes(3, "only a directory name") {
		extend(&c, g.IntN(2) == 0, sequence(tagged(4, true, name("x"))), 2, 5, 29, 17)
	} else if g.IntN(8) > 0 {
		g.addNames(&c)
	}
	return c
}

func (g *generator) addNames(c *x509.Certificate) {
	c.DNSNames = pick(g, [][]string{
		{host}, {host}, {host}, {"A.Etcd.TEST"}, {"*.etcd.test"}, {host, "b.other.test"}, {"etcd.test"},
		{host, "xetcd.test"}, {host, "b..test"}, nil,
	}...)
	if g.IntN(3) == 0 {
		c.IPAddresses = []net.IP{net.ParseIP(pick(g, "10.1.2.3", "10.129.0.1", "127.0.0.1", "fd00::1", "::1"))}
	}
	if g.IntN(5) == 0 {
		c.EmailAddresses = []string{pick(g, "ann@etcd.test", "Ann@ETCD.test", "bob@a.etcd.test", "ann@other.test", "ann")}
	}
	if g.IntN(5) == 0 {
		text := pick(g, "spiffe://etcd.test/a", "https://u@a.etcd.test:1/", "https://other.test?etcd.test", "urn:a:b", "https://10.1.2.3")
		c.URIs = []*url.URL{must(url.Parse(text))}
	}
}

func (g *generator) addConstraints(c *x509.Certificate) {
	subtree := func() []byte {
		domain := []byte(pick(g, "etcd.test", ".etcd.test", "ETCD.test", host, "b.etcd.test", "test", "other.test", ""))
		_, network, _ := net.ParseCIDR(pick(g, "10.0.0.0/8", "10.0.0.0/9", "0.0.0.0/0", "fd00::/8"))
		return sequence(pick(g,
			tagged(2, false, domain), tagged(2, false, domain), tagged(2, false, domain),
			tagged(1, false, pick(g, domain, []byte("ann@etcd.test"))), tagged(6, false, domain),
			tagged(7, false, network.IP, network.Mask), tagged(7, false, network.IP, network.Mask),
			tagged(4, true, name("leaf")),
		))
	}
	permitted, excluded := tagged(0, true, subtree(), subtree()), tagged(1, true, subtree())
	extend(c, g.IntN(2) == 0, pick(g, sequence(permitted), sequence(excluded), sequence(permitted, excluded)), 2, 5, 29, 30)
}

// Without a parent, the certificate is self-signed.
func (g *generator) issue(c x509.Certificate, key crypto.Signer, parent *issued) *issued {
	if parent == nil {
		parent = &issued{template: c, key: key}
	}
	issuer := x509.Certificate{Subject: parent.template.Subject, SubjectKeyId: parent.template.SubjectKeyId}
	if g.sometimes(20, "no key identifier") {
		issuer.SubjectKeyId = nil
	} else if g.sometimes(20, "issuer's serial number") {
		serial := must(asn1.Marshal(parent.template.SerialNumber))[2:]
		id := sequence(tagged(0, false, issuer.SubjectKeyId), tagged(1, true, tagged(4, true, name("root"))), tagged(2, false, serial))
		extend(&c, false, id, 2, 5, 29, 35)
	}
	if g.sometimes(1, "issuer in another encoding") {
		text := asn1.RawValue{Tag: asn1.TagUTF8String, Bytes: []byte(issuer.Subject.CommonName)}
		issuer.RawSubject = must(asn1.Marshal(pkix.RDNSequence{{{Type: []int{2, 5, 4, 3}, Value: text}}}))
	}
	if g.sometimes(8, "other algorithm") {
		switch parent.key.(type) {
		case *rsa.PrivateKey:
			c.SignatureAlgorithm = pick(g, x509.SHA1WithRSA, x509.SHA512WithRSA, x509.SHA256WithRSAPSS)
		case *ecdsa.PrivateKey:
			c.SignatureAlgorithm = pick(g, x509.ECDSAWithSHA1, x509.ECDSAWithSHA384, x509.ECDSAWithSHA512)
		}
	}
	der := must(x509.CreateCertificate(rand.Reader, &c, &issuer, key.Public(), parent.key))
	if g.sometimes(2, "wrong signature") {
		der[len(der)-2] ^= 1
	}
	return &issued{c, key, der}
}

// Changes one byte of the signed part, other than the end of the key, and signs the result.
func (g *generator) damage(c *issued, signer crypto.Signer) {
	var parts []asn1.RawValue
	must(asn1.Unmarshal(c.der, &parts))
	body, key := parts[0].FullBytes, must(x509.MarshalPKIXPublicKey(c.key.Public()))
	keyEnd := bytes.Index(body, key) + len(key)
	at := g.IntN(len(body))
	for at < keyEnd && at > keyEnd-len(key)+30 {
		at = g.IntN(len(body))
	}
	body[at] = pick(g, body[at]^1<<g.IntN(8), body[at]+1, body[at]-1, byte(g.IntN(256)))
	c.sign(body, parts[1].FullBytes, signer)
}

// Removes the version and the extensions.
func (c *issued) toVersion1(signer crypto.Signer) {
	var parts, fields []asn1.RawValue
	must(asn1.Unmarshal(c.der, &parts))
	must(asn1.Unmarshal(parts[0].FullBytes, &fields))
	c.sign(must(asn1.Marshal(fields[1:7])), parts[1].FullBytes, signer)
}

// The signature is valid only if the algorithm is Ed25519 or uses SHA-256.
func (c *issued) sign(body, algorithm []byte, signer crypto.Signer) {
	digest := sha256.Sum256(body)
	signature, err := signer.Sign(rand.Reader, digest[:], crypto.SHA256)
	if err != nil {
		// Ed25519 signs the message itself.
		signature = must(signer.Sign(rand.Reader, body, crypto.Hash(0)))
	}
	c.der = sequence(body, algorithm, must(asn1.Marshal(asn1.BitString{Bytes: signature, BitLength: 8 * len(signature)})))
}
