package scenario

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"os"
	"strings"
)

// Login is what WEIR_E2E_LOGIN holds: librdkafka's settings as JSON (see ../../secured_clients_test.py).
type Login struct {
	CA           string `json:"ssl.ca.location"`
	Certificate  string `json:"ssl.certificate.location"`
	Key          string `json:"ssl.key.location"`
	Mechanism    string `json:"sasl.mechanism"`
	User         string `json:"sasl.username"`
	Password     string `json:"sasl.password"`
	TokenURL     string `json:"sasl.oauthbearer.token.endpoint.url"`
	ClientID     string `json:"sasl.oauthbearer.client.id"`
	ClientSecret string `json:"sasl.oauthbearer.client.secret"`
}

func loginFromEnvironment() (l Login) {
	if text := os.Getenv("WEIR_E2E_LOGIN"); text != "" {
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			Die("WEIR_E2E_LOGIN", err)
		}
	}
	return l
}

// TLS is nil for a plaintext cluster.
func (l Login) TLS() *tls.Config {
	if l.CA == "" {
		return nil
	}
	pem, err := os.ReadFile(l.CA)
	if err != nil {
		Die("authority", err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(pem)
	if l.Certificate != "" {
		own, err := tls.LoadX509KeyPair(l.Certificate, l.Key)
		if err != nil {
			Die("certificate", err)
		}
		config.Certificates = []tls.Certificate{own}
	}
	return config
}

// Token gets one for the client credentials.
func (l Login) Token() (string, error) {
	request, err := http.NewRequest("POST", l.TokenURL, strings.NewReader("grant_type=client_credentials"))
	if err != nil {
		return "", err
	}
	request.SetBasicAuth(l.ClientID, l.ClientSecret)
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	var grant struct {
		Token string `json:"access_token"`
	}
	err = json.NewDecoder(reply.Body).Decode(&grant)
	return grant.Token, err
}
