// Logs in with pgx and nothing but DATABASE_URL, as an application would.
package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"log"
	"os"

	"github.com/jackc/pgx/v5"
)

func main() {
	ctx := context.Background()
	conn, err := pgx.Connect(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close(ctx)
	var user string
	if err := conn.QueryRow(ctx, "SELECT current_user").Scan(&user); err != nil {
		log.Fatal(err)
	}
	secure, isTLS := conn.PgConn().Conn().(*tls.Conn)
	fmt.Printf("%s, verified: %t\n", user, isTLS && len(secure.ConnectionState().VerifiedChains) > 0)
}
