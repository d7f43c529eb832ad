// Runs the External Secrets Operator, in the version that go.mod pins.
package main

import operator "github.com/external-secrets/external-secrets/cmd/controller"

func main() {
	operator.Execute()
}
