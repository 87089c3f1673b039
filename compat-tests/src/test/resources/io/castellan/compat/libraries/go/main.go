// The scenarios of the Go clients. They are one program, so that the tests link only once.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

var scenarios = map[string]func(args []string){
	"sarama":       saramaRoundTrip,
	"sarama-admin": saramaAdmin,
	"kafka-go":     kafkaGoRoundTrip,
	"rebalance":    rebalance,
}

func main() {
	scenarios[os.Args[1]](os.Args[2:])
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Compares two values as they are printed.
func expect(expected any, actual any) {
	if fmt.Sprint(expected) != fmt.Sprint(actual) {
		log.Panicf("expected %v, but got %v", expected, actual)
	}
}

func await(expected any, actual func() any) {
	for end := time.Now().Add(40 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if fmt.Sprint(expected) == fmt.Sprint(actual()) {
			return
		}
	}
	expect(expected, actual())
}

func recordKey(codec string, i int) []byte {
	return fmt.Appendf(nil, "%s key %d", codec, i)
}

func recordValue(codec string, i int) []byte {
	return fmt.Appendf(nil, "%s value %s%d", codec, strings.Repeat("x", 50), i)
}
