// Writes what Kubernetes' own field errors say, a JSON object a line, for tests/field_errors.rs:
//
//	go run . > ../../../field_errors.jsonl
package main

import (
	"encoding/json"
	"fmt"
	"os"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// A row: how the error is made, and what it says.
type row struct {
	Type      string   `json:"type"`
	Value     any      `json:"value"`
	Detail    string   `json:"detail"`
	Supported []string `json:"supported,omitempty"`
	Limit     int      `json:"limit,omitempty"`
	Cause     string   `json:"cause"`
	Body      string   `json:"body"`
	Line      string   `json:"line"`
}

var texts = []string{
	"", "a", "9BAD", "two words", " ", "\t", "\n", "\r\n", "\a\b\f\v", "\x00", "\x01\x1f", "\x7f", "\"", "'", "`", "\\", "\\n",
	"a\"b\\c", "é", "ü", "日本語", "😀", "\u00ad", "\u200b", "\u200e", "\u202e", "\u2028", "\u2029", "\ufeff", "\ufffd", "\uffff",
	"\U000e0001", "\U0010ffff", "\U0001d49c", "a\u0301", "\u0378", "\ue000", "\u00a0", "\u3000", "<&>", "${HOME}", "%s", "%!d(MISSING)",
	"a/b", "a.b.c", "*", "--", "null", "true", "30d", "1e3", "0x10", "{\"a\":1}", "[1]", "https://example.com/?a=b&c=d",
	"-----BEGIN CERTIFICATE-----", "^[a-z]+$", "(?i)x", "\\d{3}",
}

var others = []any{
	0, 1, -1, 42, int64(9007199254740993), int64(-9223372036854775808), uint64(18446744073709551615), 0.5, -0.25, 100000.5, 123456.7, 1000000.5, 1234567.5, 1e20, 1e21, 1.5e21, 1e300, 0.001, 0.0001, 0.00012, 0.00001, 1.5e-7, 1e-300, 123456.789,
	true, false, nil, []string{}, []string{"a", "b"}, []any{1, "x", nil, true}, map[string]any{}, map[string]any{"b": 1, "a": "<&>"},
	[]any{map[string]any{"name": "a"}},
}

var details = []string{
	"", "must start with a letter or underscore", "must be no more than 63 characters",
	"a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.'",
}

var path = field.NewPath("spec", "requiredKeys").Index(2).Child("envName")

func main() {
	encoder := json.NewEncoder(os.Stdout)
	encoder.SetEscapeHTML(false)
	put := func(kind string, value any, detail string, supported []string, limit int, err *field.Error) {
		line := row{kind, value, detail, supported, limit, string(err.Type), err.ErrorBody(), err.Error()}
		if err := encoder.Encode(line); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	for _, detail := range details {
		put("Required", nil, detail, nil, 0, field.Required(path, detail))
		put("Forbidden", nil, detail, nil, 0, field.Forbidden(path, detail))
		put("Omitted", nil, detail, nil, 0, field.Invalid(path, field.OmitValueType{}, detail))
		put("TypeInvalid", "x", detail, nil, 0, field.TypeInvalid(path, "x", detail))
	}
	for index, text := range texts {
		detail := details[index%len(details)]
		put("Invalid", text, detail, nil, 0, field.Invalid(path, text, detail))
		put("Duplicate", text, "", nil, 0, field.Duplicate(path, text))
		put("NotFound", text, "", nil, 0, field.NotFound(path, text))
		supported := texts[index%7+1 : index%7+1+index%4]
		put("NotSupported", text, "", supported, 0, field.NotSupported(path, text, supported))
	}
	for index, value := range others {
		detail := details[index%len(details)]
		put("Invalid", value, detail, nil, 0, field.Invalid(path, value, detail))
		put("TypeInvalid", value, detail, nil, 0, field.TypeInvalid(path, value, detail))
		put("Duplicate", value, "", nil, 0, field.Duplicate(path, value))
	}
	for _, limit := range []int{1, 2, 63, 253, 1024} {
		put("TooLong", 2000, "", nil, limit, field.TooLong(path, "value", limit))
		put("TooLongCharacters", 2000, "", nil, limit, field.TooLongCharacters(path, "value", limit))
		put("TooShort", 0, "", nil, limit, field.TooShort(path, "value", limit))
		put("TooMany", 2000, "", nil, limit, field.TooMany(path, 2000, limit))
		put("TooFew", 0, "", nil, limit, field.TooFew(path, 0, limit))
	}
}
