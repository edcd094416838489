package main

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"weir/tests/e2e/scenario"
)

func newClient(run *scenario.Run, options ...kgo.Opt) (*kgo.Client, error) {
	l := run.Login
	options = append(options, kgo.SeedBrokers(run.Brokers...))
	if config := l.TLS(); config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	if mechanism, ok := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: l.User, Pass: l.Password}.AsMechanism(),
		"SCRAM-SHA-256": scram.Auth{User: l.User, Pass: l.Password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: l.User, Pass: l.Password}.AsSha512Mechanism(),
		"OAUTHBEARER": oauth.Oauth(func(context.Context) (oauth.Auth, error) {
			token, err := l.Token()
			return oauth.Auth{Token: token}, err
		}),
	}[l.Mechanism]; ok {
		options = append(options, kgo.SASL(mechanism))
	}
	return kgo.NewClient(options...)
}
