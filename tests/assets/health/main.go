// Answers what Argo CD and Flux would say of an object by the health checks of a recipe: one question a line on standard
// input, one answer a line on standard output, both JSON.
//
// Flux's expressions run in the CEL that it is built with, under the same options and in the order that it documents. Argo CD's
// checks run in the Lua that it is built with, opened as it opens it for checks from its ConfigMap: the libraries package, base
// and table, a module os that has only time and date, and one second. What either does around
// that, such as asking again, is not here.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
	_ "time/tzdata"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/ext"
	lua "github.com/yuin/gopher-lua"
)

// question has an object and one of the two ways to judge it.
type question struct {
	Object map[string]any `json:"object"`
	Lua    string         `json:"lua"`
	Flux   *expressions   `json:"flux"`
	// Now is the time in Unix seconds, and Zone the time zone, that a Lua check sees.
	Now  int64  `json:"now"`
	Zone string `json:"zone"`
}

// expressions are one entry of healthCheckExprs.
type expressions struct {
	InProgress string `json:"inProgress"`
	Failed     string `json:"failed"`
	Current    string `json:"current"`
}

// answer has the verdict in the tool's own word, or why there is none.
type answer struct {
	Status  string `json:"status"`
	Message string `json:"message"`
	Error   string `json:"error"`
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	answers := json.NewEncoder(os.Stdout)
	for lines.Scan() {
		given, err := ask(lines.Bytes())
		if err != nil {
			given = answer{Error: err.Error()}
		}
		if err := answers.Encode(given); err != nil {
			os.Exit(1)
		}
	}
	if lines.Err() != nil {
		os.Exit(1)
	}
}

func ask(line []byte) (answer, error) {
	var asked question
	if err := json.Unmarshal(line, &asked); err != nil {
		return answer{}, err
	}
	if asked.Flux != nil {
		return flux(asked.Object, asked.Flux)
	}
	zone, err := time.LoadLocation(asked.Zone)
	if err != nil {
		return answer{}, err
	}
	time.Local = zone
	return argo(asked.Object, asked.Lua, lua.LNumber(asked.Now))
}

// flux says whether the object is InProgress, Failed or Current. A status of an older generation is InProgress whatever the
// expressions say, and so is an object of which none of them holds.
func flux(object map[string]any, asked *expressions) (answer, error) {
	metadata, _ := object["metadata"].(map[string]any)
	status, _ := object["status"].(map[string]any)
	if observed, ok := status["observedGeneration"]; ok && observed != metadata["generation"] {
		return answer{Status: "InProgress"}, nil
	}
	for _, asked := range []struct{ expression, status string }{
		{asked.InProgress, "InProgress"},
		{asked.Failed, "Failed"},
		{asked.Current, "Current"},
	} {
		if asked.expression == "" {
			continue
		}
		holds, err := evaluate(asked.expression, object)
		if err != nil {
			return answer{}, err
		}
		if holds {
			return answer{Status: asked.status}, nil
		}
	}
	return answer{Status: "InProgress"}, nil
}

// evaluate runs an expression. It is parsed and not compiled: which fields an object has is not known.
func evaluate(expression string, object map[string]any) (bool, error) {
	environment, err := cel.NewEnv(
		cel.HomogeneousAggregateLiterals(),
		cel.EagerlyValidateDeclarations(true),
		cel.DefaultUTCTimeZone(true),
		cel.CrossTypeNumericComparisons(true),
		cel.OptionalTypes(),
		ext.Strings(),
		ext.Sets(),
		ext.Encoders(),
	)
	if err != nil {
		return false, err
	}
	parsed, issues := environment.Parse(expression)
	if issues.Err() != nil {
		return false, issues.Err()
	}
	program, err := environment.Program(parsed, cel.EvalOptions(cel.OptOptimize))
	if err != nil {
		return false, err
	}
	result, _, err := program.Eval(object)
	if err != nil {
		return false, err
	}
	holds, ok := result.(types.Bool)
	if !ok {
		return false, fmt.Errorf("the expression gives a %s where a boolean is expected", result.Type())
	}
	return bool(holds), nil
}

func argo(object map[string]any, script string, now lua.LNumber) (answer, error) {
	state := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer state.Close()
	for _, library := range []struct {
		name string
		open lua.LGFunction
	}{
		{lua.LoadLibName, lua.OpenPackage},
		{lua.BaseLibName, lua.OpenBase},
		{lua.TabLibName, lua.OpenTable},
	} {
		call := lua.P{Fn: state.NewFunction(library.open), Protect: true}
		if err := state.CallByParam(call, lua.LString(library.name)); err != nil {
			return answer{}, err
		}
	}
	state.PreloadModule(lua.OsLibName, func(state *lua.LState) int { return loadClock(state, now) })
	limit, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	state.SetContext(limit)
	state.SetGlobal("obj", luaValue(state, object))
	if err := state.DoString(script); err != nil {
		return answer{}, err
	}
	health, ok := state.Get(-1).(*lua.LTable)
	if !ok {
		return answer{}, fmt.Errorf("the check returns a %s where a table is expected", state.Get(-1).Type())
	}
	status, ok := health.RawGetString("status").(lua.LString)
	if !ok {
		return answer{}, errors.New("the check returns no status")
	}
	message, _ := health.RawGetString("message").(lua.LString)
	return answer{Status: string(status), Message: string(message)}, nil
}

// loadClock makes the module os of a check. As in Argo CD, it is no global, so a check has to require it.
func loadClock(state *lua.LState, now lua.LNumber) int {
	other := lua.NewState()
	defer other.Close()
	whole := other.GetGlobal(lua.OsLibName)
	osTime := other.GetField(whole, "time").(*lua.LFunction).GFunction
	osDate := other.GetField(whole, "date").(*lua.LFunction).GFunction

	state.Push(state.SetFuncs(state.NewTable(), map[string]lua.LGFunction{
		"time": func(state *lua.LState) int {
			if state.GetTop() > 0 {
				return osTime(state)
			}
			state.Push(now)
			return 1
		},
		"date": func(state *lua.LState) int {
			if state.GetTop() > 1 {
				// Argo CD formats a given time in the local zone, even if the format asks for UTC.
				state.Replace(1, lua.LString(strings.TrimPrefix(state.CheckString(1), "!")))
			} else {
				state.Push(now)
			}
			return osDate(state)
		},
	}))
	return 1
}

// luaValue is a JSON value as Argo CD hands it over.
func luaValue(state *lua.LState, value any) lua.LValue {
	switch value := value.(type) {
	case bool:
		return lua.LBool(value)
	case string:
		return lua.LString(value)
	case float64:
		return lua.LNumber(value)
	case []any:
		list := state.CreateTable(len(value), 0)
		for _, item := range value {
			list.Append(luaValue(state, item))
		}
		return list
	case map[string]any:
		table := state.CreateTable(0, len(value))
		for key, item := range value {
			table.RawSetString(key, luaValue(state, item))
		}
		return table
	}
	return lua.LNil
}
