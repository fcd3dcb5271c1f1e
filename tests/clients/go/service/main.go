// A service that credits a purse in MariaDB, in its caller's transaction.
//
//	service LISTEN_ADDRESS MARIADB_DSN
//	POST /credit?id=TEXT&account=N&amount=N
package main

import (
	"database/sql"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assenthttp"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
)

func credit(bank *assentsql.DB, r *http.Request) (status int, err error) {
	if r.Method != http.MethodPost {
		return http.StatusMethodNotAllowed, fmt.Errorf("use POST")
	}
	ctx, query := r.Context(), r.URL.Query()
	account, accountErr := strconv.ParseInt(query.Get("account"), 10, 64)
	amount, amountErr := strconv.ParseInt(query.Get("amount"), 10, 64)
	if accountErr != nil || amountErr != nil || query.Get("id") == "" {
		return http.StatusBadRequest, fmt.Errorf("pass id, and numbers as account and amount")
	}
	db := bank.In(assent.FromContext(ctx))
	result, err := db.ExecContext(ctx, "UPDATE purses SET balance = balance + ? WHERE id = ?", amount, account)
	if err != nil {
		return http.StatusInternalServerError, err
	}
	if changed, _ := result.RowsAffected(); changed != 1 && amount != 0 {
		return http.StatusNotFound, fmt.Errorf("there is no account %d", account)
	}
	_, err = db.ExecContext(ctx, "INSERT INTO moved (id, amount) VALUES (?, ?)", query.Get("id"), amount)
	return http.StatusInternalServerError, err
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: service LISTEN_ADDRESS MARIADB_DSN")
	}
	client, err := assent.NewClient(assent.Config{})
	if err != nil {
		log.Fatal(err)
	}
	pool, err := sql.Open("mysql", os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	bank := assentsql.New("bank_my", pool)
	mux := http.NewServeMux()
	mux.HandleFunc("/credit", func(w http.ResponseWriter, r *http.Request) {
		if status, err := credit(bank, r); err != nil {
			http.Error(w, err.Error(), status)
		} else {
			fmt.Fprintln(w, "credited")
		}
	})
	listener, err := net.Listen("tcp", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("listening", listener.Addr())
	log.Fatal(http.Serve(listener, assenthttp.Middleware(client, assenthttp.Options{Required: true})(mux)))
}
