// Does what Flux's controllers do for one Flux Kustomization, with their libraries and their options.
//
//	flux build REPOSITORY FILE
//	flux reconcile -name NAME -inventory FILE [-wait DURATION]
package main

import (
	"context"
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	switch {
	case len(os.Args) == 4 && os.Args[1] == "build":
		printBuild(os.Args[2], os.Args[3])
	case len(os.Args) > 1 && os.Args[1] == "reconcile":
		if err := reconcile(context.Background(), os.Args[2:]); err != nil {
			log.Fatal(err)
		}
	default:
		log.Fatal("give one of: build REPOSITORY FILE, reconcile FLAGS")
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// check stops at an error that is not one of Flux's answers.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
