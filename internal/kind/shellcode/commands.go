package shellcode

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// Command is a simple command in a script.
type Command struct {
	Line int
	// Words are written as in the script, without quotes. There is at least one.
	Words []string
	// Certain is set if the command depends on no condition, and its failure is not expected.
	Certain bool
	// Handled is set if the script looks at the command's result, or leaves it to a function's caller.
	Handled bool

	last bool // it is part of the script's last statement
}

// Commands returns the commands of valid code in their order.
func Commands(code string, bash bool) (commands []Command) {
	file, err := parse(code, bash)
	if err != nil {
		return nil
	}
	for i, statement := range file.Stmts {
		var parents []syntax.Node
		syntax.Walk(statement, func(n syntax.Node) bool {
			if n == nil {
				parents = parents[:len(parents)-1]
				return true
			}
			if call, ok := n.(*syntax.CallExpr); ok && len(call.Args) > 0 {
				commands = append(commands, Command{
					Line: int(call.Pos().Line()), Words: wordsOf(code, call), last: i == len(file.Stmts)-1,
					Certain: !slices.ContainsFunc(parents, branches), Handled: handled(parents),
				})
			}
			parents = append(parents, n)
			return true
		})
	}
	return commands
}

func branches(n syntax.Node) bool {
	switch n := n.(type) {
	case *syntax.Stmt:
		return n.Negated
	case *syntax.BinaryCmd:
		return n.Op != syntax.Pipe
	case *syntax.IfClause, *syntax.CaseClause, *syntax.WhileClause, *syntax.ForClause, *syntax.FuncDecl:
		return true
	}
	return false
}

// handled looks at the nodes around a command, the outermost first.
func handled(parents []syntax.Node) bool {
	for i := 1; i < len(parents); i++ {
		child, _ := parents[i].(*syntax.Stmt)
		var tested []*syntax.Stmt
		switch n := parents[i-1].(type) {
		case *syntax.FuncDecl:
			return true
		case *syntax.BinaryCmd:
			tested = []*syntax.Stmt{n.X}
		case *syntax.IfClause:
			tested = n.Cond
		case *syntax.WhileClause:
			tested = n.Cond
		}
		if slices.Contains(tested, child) {
			return true
		}
	}
	return false
}
