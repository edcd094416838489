package main

import (
	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"

	"weir/tests/e2e/scenario"
)

func addLogin(c *sarama.Config, l scenario.Login) {
	c.Net.TLS.Config = l.TLS()
	c.Net.TLS.Enable = c.Net.TLS.Config != nil
	c.Net.SASL.Enable = l.Mechanism != ""
	c.Net.SASL.Mechanism, c.Net.SASL.User, c.Net.SASL.Password = sarama.SASLMechanism(l.Mechanism), l.User, l.Password
	c.Net.SASL.TokenProvider = tokens{l}
	hash := map[string]scram.HashGeneratorFcn{"SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}[l.Mechanism]
	c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &conversation{hash: hash} }
}

type tokens struct{ login scenario.Login }

func (t tokens) Token() (*sarama.AccessToken, error) {
	token, err := t.login.Token()
	return &sarama.AccessToken{Token: token}, err
}

// sarama leaves SCRAM to another library.
type conversation struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (c *conversation) Begin(user, password, actAs string) error {
	client, err := c.hash.NewClient(user, password, actAs)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}
